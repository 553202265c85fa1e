package dispatch

import (
	"cmp"
	"mime"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/event/xmlform"
	"example.com/belfry/fsm/model"
)

// MaxXMLBytes limits a body in XML, where element names cost twice what keys
// cost in JSON. Larger ones are sent as JSON.
const MaxXMLBytes = 4 * MaxBatchBytes

// render returns the body in the format that the destination asks for, and its
// Content-Type. Events without an XML form are sent as JSON even to
// destinations that ask for XML, which would otherwise never get them.
//
// INV dispatch-webhook-id-stable: the same members and contentType always
// render to the same bytes.
func (q *request) render(contentType string) (body []byte, mediaType string) {
	if contentType == event.ContentTypeJSON {
		return q.body(), contentType
	}
	media, params, err := mime.ParseMediaType(contentType)
	if charset, given := params["charset"]; given && media != event.ContentTypeJSON && !strings.EqualFold(charset, "utf-8") {
		contentType = media // XML and forms are always UTF-8
	}
	if err != nil || media != event.ContentTypeXML {
		return q.body(), cmp.Or(contentType, model.DefaultContentType)
	}
	root, item, ok := q.deliveries[0].Event.XMLForm()
	if !ok {
		return q.body(), event.ContentTypeJSON
	}
	b, err := xmlform.Document(xmlform.Form{Root: root, Item: item}, q.payloads(), MaxXMLBytes)
	if err != nil {
		return q.body(), event.ContentTypeJSON
	}
	return b, contentType
}
