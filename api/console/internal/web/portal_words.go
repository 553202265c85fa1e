package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/fsm/model"
)

// serviceWords rewords an API error for customers, who see one service and no nodes.
var serviceWords = strings.NewReplacer(
	" on this node", "", " to this node", "", ", use another node,", ",", ", or use another node", "",
	"this node ", "the service ", "the node ", "the service ", "the cluster ", "the service ",
	" all nodes to run this version of belfry: upgrade the others first", " an update of the service: contact support",
	" all nodes run this version of belfry: upgrade the others first", " the service is updated",
	" belfry-", " belfry-", " belfry_", " belfry_", " belfry.", " belfry.", " BELFRY-", " BELFRY-", " BELFRY_", " BELFRY_", // people's own names stay
	" belfry", " the service", " infobip,", "", " "+reservedChannel, " "+ChannelName(reservedChannel),
)

// reservedChannel is the channel of the notices about webhooks. It is named after the product.
const reservedChannel = "BELFRY"

// ChannelName returns name unchanged, except that the reserved channel gets its title.
//
// INV console-portal-unbranded: the portal names neither belfry nor Infobip.
func ChannelName(name string) string {
	if name == reservedChannel {
		return ChannelTitle(name)
	}
	return name
}

var sampleWords = strings.NewReplacer("belfry-", "", "belfry_", "", " of belfry", "", "Belfry", "Example")

// BuiltInSample returns the sample payload of a built-in event type. In the portal, the product's name
// is removed from it.
func BuiltInSample(v *Visit, channel, event string) json.RawMessage {
	payload := sample.Payload(channel, event)
	if v.InPortal() {
		return json.RawMessage(sampleWords.Replace(string(payload)))
	}
	return payload
}

var auditWords = strings.NewReplacer(reservedChannel+"/", ChannelName(reservedChannel)+"/", "maxBucketSize", "batch size", `"policy":"infobip"`, `"policy":"built-in"`)

// AuditForCustomer returns an audit record with the API's names reworded for the portal. It modifies
// the elements of r.Changes in place.
func AuditForCustomer(r client.AuditRecord) client.AuditRecord {
	r.Object = auditWords.Replace(r.Object)
	for i := range r.Changes {
		c := &r.Changes[i]
		for _, s := range []*string{&c.Object, &c.Member, &c.Before, &c.After} {
			*s = auditWords.Replace(*s)
		}
	}
	return r
}

// reasonWords rewords the reasons why a delivery was not made. Dead letters store these texts, so they
// cannot be changed at their source.
var reasonWords = strings.NewReplacer(
	"belfry had disabled the profile", "the profile was disabled automatically",
	"belfry has disabled the profile", "the profile was disabled automatically",
	"belfry had disabled it, and not all nodes supported keeping its events yet", "it was disabled automatically",
	": such events are kept only after all nodes are upgraded to this version", "",
)

// tellsOfDeliveries reports whether the response to req can contain the texts of reasonWords and is
// not a stream.
func tellsOfDeliveries(req *http.Request) bool {
	return strings.HasPrefix(req.URL.Path, "/events/1/") && !slices.Contains(streams, req.Header.Get("Accept"))
}

// forCustomer rewords a response of the API before any screen can show it. Customers are told why a
// request was rejected, but not why the service failed.
//
// INV console-portal-words: nothing in the portal speaks of nodes, quorums or leaders.
func forCustomer(resp *http.Response) error {
	body, err := io.ReadAll(resp.Body)
	_ = resp.Body.Close() // in memory
	if err != nil {
		return fmt.Errorf("read a response of the API: %w", err)
	}
	words := serviceWords
	if resp.StatusCode < http.StatusBadRequest {
		words = reasonWords
	}
	body = []byte(words.Replace(string(body)))
	if resp.StatusCode >= http.StatusInternalServerError {
		code, detail := model.Code(resp.Header.Get(headerCode)), "the service is temporarily unavailable"
		if code == model.CodeUnknownOutcome {
			detail = "the service did not respond in time"
		}
		if body, err = json.Marshal(map[string]any{"code": code, "detail": detail}); err != nil {
			return fmt.Errorf("reword an error of the API: %w", err)
		}
		resp.Header.Set("Content-Type", "application/problem+json")
	}
	resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return nil
}

// customerAdvice replaces the advice of problems in the portal.
var customerAdvice = map[model.Code]string{
	model.CodeForbidden:   "If you need more access, contact support.",
	model.CodeNotFound:    "It may have been deleted.",
	model.CodeQuota:       "Delete what you no longer need, or ask support to raise the quota.",
	model.CodeUnavailable: "Nothing was changed. Try again in a moment.",
}

// internalText returns the message that is shown in place of an error that was logged.
func (v *Visit) internalText() string {
	if v.InPortal() {
		return "Something went wrong on our side. If it happens again, contact support."
	}
	return "Something went wrong on this node. Check the node's log for details."
}

// Unreached describes the data that a page lacks because some nodes did not respond, as in "statistics
// from 2 unreachable nodes". In the portal it does not mention nodes.
func (v *Visit) Unreached(what string, nodes int) string {
	if v.InPortal() {
		return "part of the " + what
	}
	return fmt.Sprintf("%s from %s", what, format.Plural(nodes, "unreachable node", "unreachable nodes"))
}
