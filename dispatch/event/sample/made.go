package sample

import (
	"encoding/json"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// family is the shape of the payloads of some events. {id}, {channel} and
// {event} stand for what they say, and those that begin with "test" for the parts of a wording.
type family struct {
	channels string // that it is for; "": any
	events   string // that it is for, or their beginnings with a *; "": any
	payload  string
}

// Parts that several shapes share.
const (
	outcome = `"status":{"groupId":3,"groupName":"DELIVERED","id":5,"name":"DELIVERED_TO_HANDSET","description":"Message delivered to handset"},` +
		`"error":{"groupId":0,"groupName":"OK","id":0,"name":"NO_ERROR","description":"No Error","permanent":false}`
	report  = `"bulkId":"{test-id}","messageId":"{id}","to":"4915550100000","sentAt":"2026-01-05T10:00:00.000+0000","doneAt":"2026-01-05T10:00:02.500+0000",` + outcome
	engaged = `{"type":"{event}","timestamp":"2026-01-05T10:00:00.000Z","payload":{`
	person  = `"person":{"id":"{id}","firstName":"Ana","email":["ana@example.com"],"phone":["4915550100000"]}`
	known   = `"person":{"personId":1,"destinations":["{id}@example.com"]}`
)

// engagement are the two channels that have the same events.
const engagement = "AGENT_OS CUSTOMER_ENGAGEMENT"

// families are tried in order; the last one fits everything.
var families = []family{
	{
		"BELFRY", "delivery.dead",
		`{"deliveryId":"{id}","eventId":"{id}","channel":"SMS","event":"DELIVERY","profileId":"{test-id}","subscriptionIds":["{test-id}"],` +
			`"attempts":20,"outcome":"temporary","statusCode":503,"error":"","acceptedAt":"2026-01-05T10:00:00Z"}`,
	},
	{
		"BELFRY", "certificate.expiring",
		`{"certificateId":"{id}","issuedTo":"CN=Example","serialNumber":"1","validUntil":"2026-01-05T10:00:00Z","days":30}`,
	},
	{
		"BELFRY", "profile.disabled",
		`{"profileId":"{id}","reason":"` + model.ReasonGone + `"{test gone}}`,
	},
	{
		"BELFRY", "destination.recovered",
		`{"profileId":"{id}","at":"2026-01-05T10:00:00Z","outcome":"ok","statusCode":200,"error":""}`,
	},
	{
		"BELFRY", "",
		`{"profileId":"{id}","at":"2026-01-05T10:00:00Z","outcome":"temporary","statusCode":503,"error":""}`,
	},
	{
		"VOICE_VIDEO", "DELIVERY",
		`{` + report + `,"from":"4915550199000","voiceCall":{"feature":"Text-to-Speech","startTime":"2026-01-05T10:00:00.000+0000",` +
			`"answerTime":"2026-01-05T10:00:01.000+0000","endTime":"2026-01-05T10:00:02.500+0000","duration":2,"chargedDuration":0,"fileDuration":1.5,` +
			`"dtmfCodes":null,"answeredBy":"HUMAN","direction":"OUTBOUND"},"price":{"pricePerSecond":0.0,"currency":"EUR"}}`,
	},
	{
		"VOICE_VIDEO", "",
		`{"callId":"{id}","timestamp":"2026-01-05T10:00:00.000Z","callsConfigurationId":"{test-id}","platform":{},"type":"{event}",` +
			`"properties":{"messageId":"{id}"}}`,
	},
	{
		engagement, "CONVERSATION_AGENT_STATUS_UPDATED",
		`{"type":"CONVERSATION_AGENT_STATUS_CHANGED","timestamp":"2026-01-05T10:00:00.000Z","payload":{"id":"{id}","email":"ana@example.com","role":"AGENT"}}`,
	},
	{
		engagement, "CONVERSATION_MESSAGE_SENT",
		`{"type":"OUTBOUND_MESSAGE","timestamp":"2026-01-05T10:00:00.000Z","payload":{"id":"{id}","shortId":"T1","status":"OPEN","channel":"SMS","direction":"OUTBOUND"}}`,
	},
	{engagement, "CONVERSATION_*", engaged + `"id":"{id}","shortId":"T1","status":"OPEN","channel":"SMS","direction":"INBOUND"}}`},
	{engagement, "CONTEXT_PERSON_SUMMARY_UPDATED", engaged + known + `,"summary":"{test text}","updatedAt":"2026-01-05T10:00:00.000Z"}}`},
	{engagement, "CONTEXT_MEMORY_FACTS_UPDATED", engaged + known + `,"interaction":{},"facts":[]}}`},
	{engagement, "CONTEXT_MEMORY_TOPIC_UPDATED", engaged + known + `,"interaction":{},"topics":[],"outcome":"RESOLVED"}}`},
	{engagement, "CONTEXT_*", engaged + known + `,"interaction":{}}}`},
	{engagement, "MOBILE_APP_*", engaged + person + `,"appCode":"{test-id}","pushRegId":"{id}","platform":"Android","osVersion":"15","osLanguage":"de"}}`},
	{engagement, "PERSON_TAG_DELETED", engaged + person + `,"removedTag":"Test","source":"API"}}`},
	{engagement, "WEB_SDK_PAGE_VIEW", engaged + person + `,"url":"https://example.com/offer","domain":"example.com","path":"/offer","browserName":"Firefox","browserLanguage":"de-DE"}}`},
	{engagement, "PEOPLE_* PERSON_* WEB_SDK_*", engaged + person + `}}`},
	{
		"APPLE_MESSAGES_FOR_BUSINESS", "TYPING_INDICATOR",
		`{"sender":"{test-id}-user","to":"{test sender}","integrationType":"APPLE_BC","receivedAt":"2026-01-05T10:00:00.000+0000","messageId":"{id}",` +
			`"message":{"type":"{event}","typingIndicatorType":"TYPING_START"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
	},
	{
		"INSTAGRAM", "INBOUND_MESSAGE",
		`{"sender":"{test-id}-user","to":"{test sender}","integrationType":"INSTAGRAM_DM","receivedAt":"2026-01-05T10:00:00.000+0000","messageId":"{id}",` +
			`"message":{"type":"TEXT","mid":"{id}","text":"{test text}"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
	},
	{
		"FACEBOOK", "AUDIENCE_UPLOAD_STATUS",
		`{"notificationType":"{event}","pageId":"{test-id}-page","customAudienceId":"{id}","adAccountId":"1","businessId":"2","appId":"3","numRows":50,` +
			`"approximateCountLowerBound":30,"approximateCountUpperBound":40,"batchUploadingStatus":"SUCCESS","reportedAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{
		"RCS", "PROVIDER_UPDATE",
		`{"messageId":"{id}","event":"{event}","countryCode":"DE","provider":{"name":"Test","status":"AVAILABLE","updatedAt":"2026-01-05T10:00:00.000+0000"}}`,
	},
	{
		"EMAIL", "HIGH_BOUNCE_RATE_BLOCKED HIGH_BOUNCE_RATE_WARNING",
		`{"eventId":"{id}","createdAt":1767607200000,"eventDetails":{"type":"{event}","accountKey":"{test-id}","domain":"mail.example",` +
			`"warnThreshold":5.0,"bounceRate":6.5,"scope":"HOURLY"}}`,
	},
	{
		"EMAIL", "COMPLAINT",
		`{"notificationType":"COMPLAINED","eventId":"{id}","domain":"mail.example","recipient":"ana@example.com","sender":"news@mail.example",` +
			`"sendDateTime":1767607200000,"messageId":"{id}","bulkId":"{test-id}"}`,
	},
	{
		"EMAIL", "LATE_BOUNCE",
		`{"notificationType":"LATE_BOUNCE","eventId":"{id}","domain":"mail.example","recipient":"ana@example.com","sender":"news@mail.example",` +
			`"sendDateTime":1767607200000,"messageId":"{id}","bulkId":"{test-id}"}`,
	},
	{
		"EMAIL", "ARTIFICIAL_CLICK CLICK UNSUBSCRIBE",
		`{"notificationType":"{participle}","eventId":"{id}","domain":"mail.example","recipient":"ana@example.com","url":"https://example.com/offer",` +
			`"sendDateTime":1767607200000,"messageId":"{id}","bulkId":"{test-id}","recipientInfo":{"deviceType":"Phone","os":"Android","deviceName":"Test"},` +
			`"geoLocationInfo":{"countryName":"Germany","city":"Kiel"}}`,
	},
	{
		"FACEBOOK", "CLICK",
		`{"notificationType":"MARKETING_CLICK","from":"{test-id}-user","to":"{test-id}-page","messageId":"{id}","campaignId":"{test-id}",` +
			`"clickedAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{
		"", "CLICK",
		`{"notificationType":"CLICKED","recipient":"4915550100000","url":"https://example.com/offer","sendDateTime":1767607200000,"messageId":"{id}",` +
			`"bulkId":"{test-id}","recipientInfo":{"deviceType":"Phone","os":"Android","deviceName":"Test"},"geoLocationInfo":{"countryName":"Germany","city":"Kiel"}}`,
	},
	{
		"", "DELIVERY SENT",
		`{` + report + `,"sender":"{test sender}","messageCount":1,"price":{"pricePerMessage":0.0,"currency":"EUR"},"platform":{}}`,
	},
	{
		"", "SEEN",
		`{"messageId":"{id}","from":"4915550100000","to":"{test sender}","sentAt":"2026-01-05T10:00:00.000+0000","seenAt":"2026-01-05T10:00:05.000+0000"}`,
	},
	{
		"", "INBOUND_MESSAGE BUSINESS_APP_MESSAGE_ECHO BUSINESS_APP_MESSAGE_HISTORY",
		`{"from":"4915550100000","to":"{test sender}","integrationType":"{channel}","receivedAt":"2026-01-05T10:00:00.000+0000","messageId":"{id}",` +
			`"message":{"type":"TEXT","text":"{test text}"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
	},
	{
		"RCS", "SUGGESTION",
		`{"sender":"4915550100000","to":"{test sender}","integrationType":"RCS","receivedAt":"2026-01-05T10:00:00.000+0000","interactionType":"EVENT",` +
			`"messageId":"{id}","message":{"type":"SUGGESTION","text":"{test text}","postbackData":"{test-id}"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
	},
	{
		"RCS", "CONVERSATION_STARTED",
		`{"messageId":"{id}","event":{"type":"{event}"},"conversation":{"type":"A2P","id":"{id}","startTime":"2026-01-05T10:00:00.000+0000",` +
			`"endTime":"2026-01-06T10:00:00.000+0000"},"platform":{}}`,
	},
	{
		"RCS", "SENDER_UPDATE SENDER_LAUNCH_UPDATE TEST_NUMBER_UPDATE",
		`{"messageId":"{id}","event":"RCS_{event}","senderName":"{test sender}","senderStatus":"LAUNCHED","updatedAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{
		"WHATSAPP", "TEMPLATE_UPDATE",
		`{"messageId":"{id}","messageTemplateId":1,"messageTemplateName":"{test_name}","messageTemplateLanguage":"en","timestamp":"2026-01-05T10:00:00.000+0000",` +
			`"change":{"type":"TEMPLATE_STATUS_UPDATE","newStatus":"APPROVED"}}`,
	},
	{
		"", "TEMPLATE_UPDATE",
		`{"messageId":"{id}","name":"{test_name}","templateStatus":"APPROVED","comment":"{test text}","updatedAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{
		"", "CONSENT_UPDATE MARKETING_OPT_IN MARKETING_OPT_OUT",
		`{"messageId":"{id}","channel":"{channel}","event":"SUBSCRIBE","sender":"{test sender}","from":"4915550100000","createdAt":"2026-01-05T10:00:00.000+0000","channelData":{}}`,
	},
	{
		"BLOCKLIST", "",
		`{"event":"{event}","receivedAt":"2026-01-05T10:00:00.000+0000","messageId":"{id}","content":{"destination":"4915550100000","channel":"SMS","sourceType":"MO"}}`,
	},
	{
		"REGISTRATION", "",
		`{"messageId":"{id}","event":"{event}","receivedAt":"2026-01-05T10:00:00.000+0000","content":{"brandId":"00000000-0000-4000-8000-000000000000"},"platform":{}}`,
	},
	{
		"NUMBER_LOOKUP", "",
		`{` + report + `,"mccMnc":"26202","imsi":"262020000000000","originalNetwork":{"networkName":"Test","networkPrefix":"155","countryName":"Germany","countryPrefix":"49"},` +
			`"ported":false,"roaming":false,"price":{"pricePerLookup":0.0,"currency":"EUR"}}`,
	},
	{
		"WHATSAPP", "",
		`{"messageId":"{id}","from":"4915550100000","content":{"type":"{event}","description":"{test text}"},"createdAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{
		"", "",
		`{"messageId":"{id}","event":"{event}","to":"4915550100000","createdAt":"2026-01-05T10:00:00.000+0000"}`,
	},
}

func (f *family) has(channel, name string) bool {
	return (f.channels == "" || slices.Contains(strings.Fields(f.channels), channel)) &&
		(f.events == "" || slices.ContainsFunc(strings.Fields(f.events), func(event string) bool {
			prefix, open := strings.CutSuffix(event, "*")
			return name == event || open && strings.HasPrefix(name, prefix)
		}))
}

// made is a payload of the event's family.
func made(channel, name, id string, w wording) json.RawMessage {
	i := slices.IndexFunc(families, func(f family) bool { return f.has(channel, name) })
	participle := strings.TrimSuffix(name, "E") + "ED" // CLICK, UNSUBSCRIBE
	return json.RawMessage(strings.NewReplacer(
		"{id}", id, "{channel}", inText(channel), "{event}", inText(name), "{participle}", inText(participle),
		"{test-id}", w.id, "{test_name}", w.name, "{test sender}", w.sender, "{test text}", w.text, "{test gone}", w.gone,
	).Replace(families[i].payload))
}

// inText makes a name fit for the inside of a JSON string. Names of the
// catalogue stay as they are.
func inText(s string) string {
	b, err := json.Marshal(s)
	if err != nil {
		return ""
	}
	return string(b[1 : len(b)-1])
}
