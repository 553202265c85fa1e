package sample

import (
	"encoding/json"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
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

	uuid      = `"00000000-0000-4000-8000-000000000000"`
	delivered = report + `,"sender":"{test sender}","messageCount":1,"price":{"pricePerMessage":0.0,"currency":"EUR"},"platform":{}`
	bounces   = `{"eventId":"{id}","createdAt":1767607200000,"eventDetails":{"type":"{event}","accountKey":"{test-id}","domain":"mail.example",` +
		`"warnThreshold":5.0,"bounceRate":6.5,"scope":"HOURLY"`
	consent         = `{"messageId":"{id}","event":"SUBSCRIBE","sender":"{test sender}","from":"4915550100000","createdAt":"2026-01-05T10:00:00.000+0000",`
	appleContext    = `"context":{"intent":"{test_name}","group":"{test_name}","locale":"de_DE","capabilityList":["QUICK_REPLY"]},`
	rcsConversation = `"conversation":{"canInitiate":false,"id":"{test-id}"},`
	rcsSender       = `{"messageId":"{id}","senderName":"{test sender}","senderStatus":"LAUNCHED","updatedAt":"2026-01-05T10:00:00.000+0000","platform":{},`
)

// engagement are the two channels that have the same events.
const engagement = "AGENT_OS CUSTOMER_ENGAGEMENT"

// families are tried in order; the last one fits everything.
var families = slices.Concat(callFamilies, []family{
	{
		"BELFRY", "delivery.dead",
		`{"deliveryId":"{id}","eventId":"{id}","channel":"SMS","event":"DELIVERY","profileId":"{test-id}","subscriptionIds":["{test-id}"],` +
			`"attempts":20,"outcome":"temporary","statusCode":503,"error":"","acceptedAt":"2026-01-05T10:00:00Z"}`,
	},
	{
		"BELFRY", "deadletters.filling",
		`{"profileId":"{id}","deadLetters":50000,"bytes":76800000,"remedy":"` + event.RemedyFilling + `"}`,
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
			`"message":{` + appleContext + `"type":"{event}","typingIndicatorType":"TYPING_START"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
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
	{"EMAIL", "HIGH_BOUNCE_RATE_BLOCKED", bounces + `,"blockThreshold":6.0}}`},
	{"EMAIL", "HIGH_BOUNCE_RATE_WARNING", bounces + `}}`},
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
			`"sender":"news@mail.example","geoLocationInfo":{"countryName":"Germany","city":"Kiel"}}`,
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
	{"RCS", "DELIVERY", `{"channel":"RCS","interactionType":"BASIC_MESSAGE",` + rcsConversation + delivered + `}`},
	{"ZALO", "DELIVERY", `{"channel":"ZALO_NOTIFICATION_SERVICE",` + delivered + `}`},
	{"", "DELIVERY SENT", `{` + delivered + `}`},
	{
		"", "SEEN",
		`{"messageId":"{id}","from":"4915550100000","to":"{test sender}","sentAt":"2026-01-05T10:00:00.000+0000","seenAt":"2026-01-05T10:00:05.000+0000"}`,
	},
	{"APPLE_MESSAGES_FOR_BUSINESS", "INBOUND_MESSAGE", inbound("APPLE_BC", `"sender":"{test-id}-user",`, appleContext)},
	{"FACEBOOK", "INBOUND_MESSAGE", inbound("{channel}", `"sender":"{test-id}-user",`, `"mid":"{id}","quickReply":{"payload":"{test-id}"},"replyTo":{"mid":"{test-id}"},`)},
	{"RCS", "INBOUND_MESSAGE", inbound("RCS", `"sender":"4915550100000","interactionType":"BASIC_MESSAGE","rcsCount":1,"platform":{},`+rcsConversation, "")},
	{"VIBER", "INBOUND_MESSAGE", inbound("VIBER", `"sender":"4915550100000",`, "")},
	{"ZALO", "INBOUND_MESSAGE", inbound("ZALO_NOTIFICATION_SERVICE", `"sender":"{test-id}-user",`, "")},
	{"", "INBOUND_MESSAGE BUSINESS_APP_MESSAGE_ECHO BUSINESS_APP_MESSAGE_HISTORY", inbound("{channel}", "", "")},
	{
		"RCS", "SUGGESTION",
		`{"sender":"4915550100000","to":"{test sender}","integrationType":"RCS","receivedAt":"2026-01-05T10:00:00.000+0000","interactionType":"EVENT",` +
			rcsConversation + `"platform":{},` +
			`"messageId":"{id}","message":{"type":"SUGGESTION","text":"{test text}","postbackData":"{test-id}"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`,
	},
	{
		"RCS", "CONVERSATION_STARTED",
		`{"messageId":"{id}","trafficType":"A2P_CONVERSATION","event":{"type":"{event}"},"conversation":{"type":"A2P","id":"{id}","startTime":"2026-01-05T10:00:00.000+0000",` +
			`"endTime":"2026-01-06T10:00:00.000+0000"},"platform":{}}`,
	},
	{"RCS", "SENDER_UPDATE", rcsSender + `"event":"RCS_SENDER_STATUS_UPDATE","googleAgentId":"{test_name}"}`},
	{
		"RCS", "SENDER_LAUNCH_UPDATE",
		rcsSender + `"event":"RCS_SENDER_LAUNCH_STATUS_UPDATE",` +
			`"coverage":[{"countryCode":"DE","providers":[{"name":"Test","status":"COMPLETED","updatedAt":"2026-01-05T10:00:00.000+0000"}]}]}`,
	},
	{"RCS", "TEST_NUMBER_UPDATE", rcsSender + `"event":"RCS_TEST_NUMBER_STATUS_UPDATE","testNumber":"+4915550100000","testNumberStatus":"APPROVED"}`},
	{
		"WHATSAPP", "TEMPLATE_UPDATE",
		`{"messageId":"{id}","messageTemplateId":"1","messageTemplateName":"{test_name}","messageTemplateLanguage":"en","timestamp":"2026-01-05T10:00:00.000+0000",` +
			`"change":{"type":"TEMPLATE_STATUS_UPDATE","newStatus":"APPROVED","reason":"NONE"}}`,
	},
	{
		"", "TEMPLATE_UPDATE",
		`{"messageId":"{id}","name":"{test_name}","templateStatus":"APPROVED","comment":"{test text}","updatedAt":"2026-01-05T10:00:00.000+0000"}`,
	},
	{"FACEBOOK", "CONSENT_UPDATE", consent + `"channel":"MESSENGER","channelData":{"notificationMessagesToken":"{id}","subscriptionTitle":"{test text}"}}`},
	{"", "CONSENT_UPDATE MARKETING_OPT_IN MARKETING_OPT_OUT", consent + `"channel":"{channel}","channelData":{}}`},
	{
		"BLOCKLIST", "",
		`{"event":"{event}","receivedAt":"2026-01-05T10:00:00.000+0000","messageId":"{id}","content":{"sender":"{test sender}","destination":"4915550100000","channel":"SMS","sourceType":"MO"}}`,
	},
	registration("AI_CAMPAIGN_BUILDER", `"aiCampaignBuilderRequestUuid":`+uuid+`,`),
	registration("AI_CAMPAIGN_FEEDBACK", `"aiCampaignFeedbackRequestUuid":`+uuid+`,`),
	registration("BRAND_AUTH_UPDATE", `"brandAuthUpdate":"BRAND_EMAIL_2FA_COMPLETE",`),
	registration("BRAND_VET_UPDATE", `"vetId":`+uuid+`,"vettingScore":80,"brandVettingStatus":"SUCCESS","vetType":"STANDARD",`),
	registration("CAMPAIGN_NETWORK_STATUS_UPDATE", `"campaignId":`+uuid+`,"campaignNetwork":"CAMPAIGN_REGISTRY","campaignNetworkStatus":"ACTIVE",`),
	registration("CAMPAIGN_STATUS_UPDATE", `"campaignId":`+uuid+`,"tcrId":"{test-id}","campaignStatus":"REGISTERED",`),
	registration("RESOURCE_REQUEST_REMINDER", `"id":`+uuid+`,"status":"UPDATE_REQUESTED","type":"ALPHANUMERIC_REGISTRATION","daysUntilRejection":7,`),
	registration("RESOURCE_REQUEST_STATUS_UPDATE", `"id":`+uuid+`,"status":"COMPLETED","type":"ALPHANUMERIC_REGISTRATION",`),
	registration("", ""),
	{
		"NUMBER_LOOKUP", "",
		`{` + report + `,"mccMnc":"26202","imsi":"262020000000000","originalNetwork":{"networkName":"Test","networkPrefix":"155","countryName":"Germany","countryPrefix":"49"},` +
			`"ported":false,"roaming":false,"price":{"pricePerLookup":0.0,"currency":"EUR"}}`,
	},
	whatsAppNotice("IDENTITY_CHANGE", `"type":"user_identity_changed","hash":"dGVzdA==","userNumber":"4915550100000","userId":"{test-id}-user"`),
	whatsAppNotice("MARKETING_SUBSCRIPTION_UPDATE", `"type":"{event}","sender":"4915550199000","from":"4915550100000","notificationMessagesStatus":"stop"`),
	whatsAppNotice("PAYMENT_STATUS", `"type":"payment","from":"4915550100000","referenceId":"{test-id}","paymentId":"{id}","paymentStatus":"CAPTURED",`+
		`"currency":"INR","totalAmountValue":100,"totalAmountOffset":100,"transactions":[{"id":"{id}","type":"UPI","status":"SUCCESS",`+
		`"createdTimestamp":"2026-01-05T10:00:00.000+0000","updatedTimestamp":"2026-01-05T10:00:00.000+0000"}]`),
	whatsAppNotice("", `"type":"{event}"`),
	{
		"", "",
		`{"messageId":"{id}","event":"{event}","to":"4915550100000","createdAt":"2026-01-05T10:00:00.000+0000"}`,
	},
})

// inbound is a text message. top and message have further members of the event and of its message,
// each followed by a comma.
func inbound(integration, top, message string) string {
	return `{` + top + `"from":"4915550100000","to":"{test sender}","integrationType":"` + integration + `","receivedAt":"2026-01-05T10:00:00.000+0000",` +
		`"messageId":"{id}","message":{` + message + `"type":"TEXT","text":"{test text}"},"price":{"pricePerMessage":0.0,"currency":"EUR"}}`
}

// registration is the family of an event about a brand. content has further members, each followed by a comma.
func registration(event, content string) family {
	return family{
		"REGISTRATION", event,
		`{"messageId":"{id}","event":"{event}","receivedAt":"2026-01-05T10:00:00.000+0000","content":{` + content + `"brandId":` + uuid + `},"platform":{}}`,
	}
}

// whatsAppNotice is the family of an event of WhatsApp that is no message.
func whatsAppNotice(event, content string) family {
	return family{
		"WHATSAPP", event,
		`{"messageId":"{id}","from":"4915550100000","content":{` + content + `,"description":"{test text}"},"createdAt":"2026-01-05T10:00:00.000+0000"}`,
	}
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
