# Status callbacks as Twilio sends them: a form, signed together with the URL.
hideBuiltInChannels: true
channels:
  - name: MESSAGING
    events:
      - name: com.twilio.messaging.message.delivered
        description: The carrier has delivered a message.
        example: {MessageSid: SM1, MessageStatus: delivered, To: "+441632960100", Body: "Grüße & 100 % more"}
      - name: com.twilio.messaging.message.failed
defaults:
  signing: {scheme: twilio}
  userAgent: TwilioProxy/1.1
  headerPrefix: NONE
profiles:
  - profileId: status
    webhook: {notifyUrl: {env: WEBHOOK_URL}, contentType: application/x-www-form-urlencoded}
    signing: {secret: {env: WEBHOOK_SECRET}}
subscriptions:
  - {channel: MESSAGING, subscriptionId: status, events: ["com.twilio.messaging.*"], profile: {profileId: status}}
