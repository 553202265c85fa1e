package event

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"mime"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"
)

const (
	cloudVersion = "1.0"
	// MaxAttributes bounds the attributes of one CloudEvent, its data included,
	// so that comparing their names stays cheap.
	MaxAttributes = 100
)

// JSONMedia reports whether a content type is JSON: application/json or one
// that ends in +json.
func JSONMedia(contentType string) bool {
	t, _, err := mime.ParseMediaType(contentType)
	return err == nil && (t == ContentTypeJSON || strings.HasSuffix(t, "+json"))
}

// cloudEvent gathers the attributes of one CloudEvent on their way into an
// Event.
type cloudEvent struct {
	e  *Event
	at string

	version, id, source, kind      string
	subject, partitionKey, payload string // payload: datacontenttype
	data                           string // the attribute that data came in
	account, misnamedAccount       string
	anyAccount, knowsAccounts      bool
	traces                         bool
	count                          int

	archived *Error // the refusal of its type, unless the event is a repeat
}

func (d *decoder) newCloudEvent(at string) *cloudEvent {
	return &cloudEvent{e: &Event{Account: d.o.Account, ReceivedAt: d.o.ReceivedAt, GivenID: true}, at: at, anyAccount: d.o.AnyAccount, knowsAccounts: d.o.IsAccount != nil, traces: d.o.Traces}
}

func (c *cloudEvent) fault(attribute, reason string) *Error {
	return &Error{Pointer: c.at + "/" + attribute, Reason: reason}
}

// next counts an attribute and checks its name.
func (c *cloudEvent) next(name string) *Error {
	if c.count++; c.count > MaxAttributes {
		return &Error{Pointer: c.at, Reason: "has more than " + strconv.Itoa(MaxAttributes) + " attributes"}
	}
	ok := name != "" && !strings.ContainsFunc(name, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	if !ok && name != "data_base64" {
		return c.fault(shownName(name), "is not a valid attribute name: use only a to z and 0 to 9")
	}
	return nil
}

// target is where an attribute goes, nil for those that are not used.
// dataschema is one of them: what it says is not delivered.
func (c *cloudEvent) target(name string) (dst *string, extension bool) {
	switch name {
	case "specversion":
		return &c.version, false
	case "id":
		return &c.id, false
	case "source":
		return &c.source, false
	case "type":
		return &c.kind, false
	case "subject":
		return &c.subject, false
	case "datacontenttype":
		return &c.payload, false
	case "applicationid":
		return &c.e.ApplicationID, true
	case "entityid":
		return &c.e.EntityID, true
	case "callsconfigurationid":
		return &c.e.CallsConfigurationID, true
	case "resource":
		return &c.e.Resource, true
	case "user":
		return &c.e.User, true
	case "format":
		return &c.e.Format, true
	case "orderingkey":
		return &c.e.OrderingKey, true
	case "partitionkey":
		return &c.partitionKey, true
	case "accountid":
		if !c.anyAccount && !c.knowsAccounts {
			return nil, true
		}
		return &c.account, true
	case "account":
		if !c.anyAccount { // an extension of the sender's own
			return nil, true
		}
		return &c.misnamedAccount, true
	default:
		return nil, true
	}
}

// takeEmpty takes an attribute without a value as absent, unless it could have named another account.
func (c *cloudEvent) takeEmpty(name string) *Error {
	if name == "accountid" && c.anyAccount {
		return c.fault(name, emptyAccount)
	}
	return nil
}

// takeTrace keeps an attribute that is about the trace. Those never refuse an event.
func (c *cloudEvent) takeTrace(name, text string) {
	switch {
	case !c.traces:
	case name == TraceParent:
		c.e.Trace.Parent = text
	case name == TraceState:
		c.e.Trace.State = text
	}
}

// cloudEvent reads an event in the JSON format.
func (d *decoder) cloudEvent(raw []byte, at string) (*Event, *Error) {
	c := d.newCloudEvent(at)
	err := members(raw, at, func(name string, v []byte) (bool, *Error) {
		if err := c.next(name); err != nil {
			return true, err
		}
		if isNull(v) || string(v) == `""` && name == "accountid" {
			return true, c.takeEmpty(name)
		}
		switch name {
		case "time":
			return true, timeOf(&c.e.OccurredAt, v, at+"/time")
		case "data", "data_base64":
			return true, c.takeMember(name, v)
		}
		dst, extension := c.target(name)
		if dst == nil {
			if v[0] == '"' {
				c.takeTrace(name, unquote(v))
			}
			return true, nil
		}
		text, ok := attributeText(v, extension)
		if !ok {
			return true, c.fault(name, "must be a string")
		}
		*dst = text
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	return c.finish(d)
}

// attributeText is the text of a value. Integers and truth values of
// extensions have one too, so that an event means the same in all modes.
func attributeText(v []byte, extension bool) (text string, ok bool) {
	switch c := v[0]; {
	case c == '"':
		return unquote(v), true
	case extension && (c == 't' || c == 'f'):
		return string(v), true
	case extension && (c == '-' || '0' <= c && c <= '9') && !strings.ContainsAny(string(v), ".eE"):
		return string(v), true
	}
	return "", false
}

// takeMember takes the payload out of data or data_base64.
func (c *cloudEvent) takeMember(name string, v []byte) *Error {
	if c.data != "" {
		return c.fault(name, "cannot be used together with "+c.data)
	}
	c.data = name
	if name == "data" {
		return c.e.takePayload(v, c.at+"/data")
	}
	if v[0] != '"' {
		return c.fault(name, "must be a string")
	}
	b, err := base64.StdEncoding.DecodeString(unquote(v))
	if err != nil {
		return c.fault(name, "is not valid Base64")
	}
	return c.takeBytes(name, b)
}

// takeBytes takes the payload out of bytes that nothing has looked at.
func (c *cloudEvent) takeBytes(name string, b []byte) *Error {
	if !utf8.Valid(b) {
		return c.fault(name, "is not valid UTF-8")
	}
	s := scanner{b: b}
	s.space()
	start := s.i
	if s.peek() != '{' {
		return c.fault(name, "must be a JSON object")
	}
	switch s.skip(MaxJSONDepth) {
	case scanBad:
		return s.fault(c.at + "/" + name)
	case scanDeep:
		return c.fault(name, "is nested deeper than "+strconv.Itoa(MaxJSONDepth)+" levels")
	case scanOK:
	}
	end := s.i
	s.space()
	if s.i < len(b) {
		return c.fault(name, "has extra data after its JSON value, near byte "+strconv.Itoa(s.i))
	}
	return c.e.takePayload(b[start:end], c.at+"/"+name)
}

// finish checks what was gathered and gives the event.
func (c *cloudEvent) finish(d *decoder) (*Event, *Error) {
	if c.account != "" && !c.anyAccount && !d.o.IsAccount(c.account) {
		c.account = "" // an extension of the sender's own
	}
	c.e.Resource = cmp.Or(c.e.Resource, c.subject)
	c.e.OrderingKey = cmp.Or(c.e.OrderingKey, c.partitionKey)
	for _, check := range []func() *Error{c.checkContext, c.checkTexts, func() *Error { return c.checkType(d) }, c.checkData} {
		if err := check(); err != nil {
			return nil, err
		}
	}
	if c.e.ID = cloudID(c.source, c.id); !strings.Contains(c.e.ID, " ") {
		c.e.CloudEventID = c.id
	}
	if err := d.takeAccount(c.e, c.account, c.at+"/accountid"); err != nil {
		return nil, err
	}
	if c.account == "" && c.misnamedAccount != "" && c.misnamedAccount != c.e.Account {
		return nil, c.fault("account", "is not supported: set the account in the attribute accountid")
	}
	if err := d.declare(c.e, c.at+"/"+c.data, c.archived); err != nil {
		return nil, err
	}
	return c.e, nil
}

func (c *cloudEvent) checkContext() *Error {
	switch {
	case c.version != cloudVersion:
		return c.fault("specversion", "must be "+cloudVersion)
	case c.id == "":
		return c.fault("id", absent)
	case len(c.id) > MaxIDLength:
		return c.fault("id", "must be at most "+strconv.Itoa(MaxIDLength)+" bytes long")
	case !printable(c.id):
		return c.fault("id", "must contain only printable characters")
	case c.source == "":
		return c.fault("source", absent)
	case len(c.source) > MaxURLLength:
		return c.fault("source", "must be at most "+strconv.Itoa(MaxURLLength)+" bytes long")
	}
	if _, err := url.Parse(c.source); err != nil || !printable(c.source) || strings.Contains(c.source, " ") {
		return c.fault("source", "must be a URI reference")
	}
	return nil
}

// checkTexts checks what became plain text members.
func (c *cloudEvent) checkTexts() *Error {
	resource, key := "resource", "orderingkey"
	if c.e.Resource == c.subject {
		resource = "subject"
	}
	if c.e.OrderingKey == c.partitionKey {
		key = "partitionkey"
	}
	for _, m := range []struct{ attribute, value string }{
		{"applicationid", c.e.ApplicationID},
		{"entityid", c.e.EntityID},
		{"callsconfigurationid", c.e.CallsConfigurationID},
		{resource, c.e.Resource},
		{"user", c.e.User},
		{"format", c.e.Format},
		{key, c.e.OrderingKey},
		{"accountid", c.account},
	} {
		if msg := checkText(m.value); msg != "" {
			return c.fault(m.attribute, msg)
		}
	}
	return nil
}

// checkType reads CHANNEL.EVENT or, if that names no event, the name of an event of an own
// channel. Channels have no dots in their names.
func (c *cloudEvent) checkType(d *decoder) *Error {
	if c.kind == "" {
		return c.fault("type", absent)
	}
	channel, name, _ := strings.Cut(c.kind, ".")
	qualified, known := channel != "" && name != "", UnknownChannel
	if qualified && !d.shadowsOwn(channel, name) {
		known = d.o.Known(channel, name)
	}
	at := c.at + "/type"
	if known != KnownEvent && known != ArchivedEvent {
		switch owners := d.owners(c.kind); {
		case len(owners) == 1:
			channel, name, known = owners[0], c.kind, d.o.Known(owners[0], c.kind)
		case len(owners) > 1:
			return byCatalogue(at, "must have the form CHANNEL.EVENT, because several channels have this event: "+several(owners))
		case known == UnknownChannel && d.hasOwnChannels():
			return byCatalogue(at, "is not an event of an own channel, and does not begin with a known channel")
		case !qualified:
			return byCatalogue(at, "must have the form CHANNEL.EVENT, such as SMS.DELIVERY")
		}
	}
	c.e.Channel, c.e.Name = channel, name
	switch known {
	case UnknownChannel:
		return byCatalogue(at, "does not begin with a known channel")
	case UnknownEvent:
		return byCatalogue(at, "does not name an event of this channel")
	case ArchivedEvent:
		c.archived = byCatalogue(at, archived)
	case ReservedChannel:
		return c.fault("type", "uses a channel that is reserved for system events")
	case KnownEvent:
	}
	return nil
}

func (c *cloudEvent) checkData() *Error {
	if c.payload != "" && !JSONMedia(c.payload) {
		return c.fault("datacontenttype", "must be "+ContentTypeJSON+" or end in +json")
	}
	if c.e.Payload == nil {
		return c.fault("data", "must not be null or absent; it must be an object")
	}
	return nil
}

// hashedID begins the id of an event whose source and id are too long.
const hashedID = "sha256:"

// cloudID is the eventId of a CloudEvent: source and id with a space between
// them, for the two together are its identity, and no source has a space. Of
// those that would be too long it is a hash.
//
// INV event-cloud-ids-distinct: CloudEvents with other sources or ids have
// other eventIds.
func cloudID(source, id string) string {
	s := source + " " + id
	if len(s) <= MaxIDLength {
		return s
	}
	sum := sha256.Sum256([]byte(s))
	return hashedID + hex.EncodeToString(sum[:])
}

// takeTime takes the time out of a header.
func (c *cloudEvent) takeTime(s string) *Error {
	t, ok := parseTime(s)
	if !ok {
		return c.fault("time", badTime)
	}
	c.e.OccurredAt = t
	return nil
}
