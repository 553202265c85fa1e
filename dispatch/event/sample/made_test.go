package sample

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// fieldOf returns the value at a path with dots in a test event, or nil.
func fieldOf(t *testing.T, channel, name, path string) (value any) {
	t.Helper()
	if err := json.Unmarshal(Payload(channel, name), &value); err != nil {
		t.Fatalf("%s %s: %v", channel, name, err)
	}
	for step := range strings.SplitSeq(path, ".") {
		object, _ := value.(map[string]any)
		value = object[step]
	}
	return value
}

// A row has a channel, an event, and fields that Infobip's schema requires, that name the subject, or that were released.
func TestPayload_fieldsThatReceiversRead(t *testing.T) {
	t.Parallel()
	for _, row := range []string{
		"APPLE_MESSAGES_FOR_BUSINESS INBOUND_MESSAGE from sender message.context integrationType=APPLE_BC",
		"APPLE_MESSAGES_FOR_BUSINESS TYPING_INDICATOR message.context",
		"BLOCKLIST UNBLOCK content.sender",
		"EMAIL HIGH_BOUNCE_RATE_BLOCKED eventDetails.warnThreshold eventDetails.blockThreshold",
		"FACEBOOK CONSENT_UPDATE channelData.notificationMessagesToken channel=MESSENGER",
		"FACEBOOK INBOUND_MESSAGE from sender message.quickReply message.replyTo",
		"RCS INBOUND_MESSAGE from sender interactionType rcsCount conversation.canInitiate platform",
		"RCS SENDER_LAUNCH_UPDATE coverage event=RCS_SENDER_LAUNCH_STATUS_UPDATE",
		"RCS SENDER_UPDATE event=RCS_SENDER_STATUS_UPDATE",
		"RCS SUGGESTION conversation.canInitiate platform",
		"RCS TEST_NUMBER_UPDATE testNumber testNumberStatus event=RCS_TEST_NUMBER_STATUS_UPDATE",
		"REGISTRATION AI_CAMPAIGN_BUILDER content.aiCampaignBuilderRequestUuid",
		"REGISTRATION AI_CAMPAIGN_FEEDBACK content.aiCampaignFeedbackRequestUuid",
		"REGISTRATION BRAND_AUTH_UPDATE content.brandAuthUpdate",
		"REGISTRATION BRAND_VET_UPDATE content.vetId content.brandVettingStatus",
		"REGISTRATION CAMPAIGN_NETWORK_STATUS_UPDATE content.campaignId content.campaignNetworkStatus",
		"REGISTRATION CAMPAIGN_STATUS_UPDATE content.brandId content.campaignId content.campaignStatus",
		"REGISTRATION RESOURCE_REQUEST_REMINDER content.id content.status content.type content.daysUntilRejection",
		"REGISTRATION RESOURCE_REQUEST_STATUS_UPDATE content.id content.status",
		"VIBER INBOUND_MESSAGE from sender",
		"VOICE_VIDEO APPLICATION_TRANSFER_FINISHED properties.transferId properties.destinationApplicationId properties.call.endpoint",
		"VOICE_VIDEO CALL_FAILED properties.callLog.errorCode.name",
		"VOICE_VIDEO CALL_RECEIVED properties.messageId properties.call.from properties.call.direction=INBOUND",
		"VOICE_VIDEO CALL_RECORDING_READY properties.recording.files",
		"VOICE_VIDEO DIALOG_CREATED dialogId properties.dialog.childCall.id",
		"VOICE_VIDEO NUMBER_MASKING from to transferTo status",
		"VOICE_VIDEO PARTICIPANT_JOINED conferenceId properties.participant.endpoint",
		"WHATSAPP IDENTITY_CHANGE content.hash content.type=user_identity_changed",
		"WHATSAPP MARKETING_SUBSCRIPTION_UPDATE content.notificationMessagesStatus",
		"WHATSAPP PAYMENT_STATUS content.paymentStatus content.referenceId content.type=payment",
		"WHATSAPP TEMPLATE_UPDATE messageTemplateId=1",
		"ZALO DELIVERY channel",
		"ZALO INBOUND_MESSAGE from sender integrationType=ZALO_NOTIFICATION_SERVICE",
	} {
		words := strings.Fields(row)
		for _, field := range words[2:] {
			path, want, fixed := strings.Cut(field, "=")
			if got := fieldOf(t, words[0], words[1], path); got == nil || fixed && got != want {
				t.Errorf("%s %s: want %s, got %v", words[0], words[1], field, got)
			}
		}
	}
}

// Every event of a call has properties of its own, unless Infobip's schemas give it none.
func TestPayload_callsHaveProperties(t *testing.T) {
	t.Parallel()
	without := strings.Fields(`CALL_RECORDING_DELETED CONFERENCE_RECORDING_DELETED DELIVERY DIALOG_RECORDING_DELETED DIALOG_TRANSFER_FAILED
		DIALOG_TRANSFER_FINISHED MISSED_CALL NUMBER_MASKING PARTICIPANT_STARTED_TALKING PARTICIPANT_STOPPED_TALKING SILENT_VERIFICATION_DELIVERY`)
	c, _ := model.ChannelByName("VOICE_VIDEO")
	for _, name := range c.Events {
		properties, _ := fieldOf(t, c.Name, name, "properties").(map[string]any)
		delete(properties, "messageId")
		if (len(properties) == 0) != slices.Contains(without, name) {
			t.Errorf("%s has the properties %v", name, properties)
		}
	}
}
