package model

import "slices"

// xmlReports are the channels whose delivery reports have the XML form of
// messages. The contract offers it for SMS, MMS, RCS, Viber, push, Kakao, LINE,
// Instagram, Messenger and Apple. It names neither EMAIL and WHATSAPP, whose reports
// look the same, nor inbound messages: nothing was published about them
// that a receiver could have been written for, so they have no XML form.
var xmlReports = []string{
	"APPLE_MESSAGES_FOR_BUSINESS", "FACEBOOK", ChannelInstagram, "KAKAO_ALIM", "KAKAO_BRAND_MESSAGE", "KAKAO_CHINGU", "LINE", "MMS", "MOBILE_PUSH",
	"RCS", "SMS", "VIBER", "WEB_PUSH",
}

// XMLForm gives the names of the elements around payloads of this event in
// XML: <root><results><item>…</item>…</results></root>. Without an item, the one
// payload is the root itself. ok is false for the events that have JSON only.
func XMLForm(channel, event string) (root, item string, ok bool) {
	switch {
	case channel == "RCS" && event == "CAP_CHECK":
		return "CapabilityCheckAsyncResult", "", true
	case event != "DELIVERY":
		return "", "", false
	case channel == "ZALO":
		return "ZaloReportRequest", "results", true
	case channel == "VOICE_VIDEO":
		return "reportResponse", "results", true
	case slices.Contains(xmlReports, channel):
		return "DeliveryReports", "result", true
	}
	return "", "", false
}
