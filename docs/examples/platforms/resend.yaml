# Webhooks as Resend sends them, through Svix. EMAIL is a built-in channel, so this one is MAIL.
hideBuiltInChannels: true
channels:
  - name: MAIL
    events:
      - name: email.delivered
        description: The recipient's mail server has accepted an email.
        example: {type: email.delivered, created_at: "2026-01-02T03:04:05.000Z", data: {email_id: e-1, to: [zoe@example.com]}}
      - name: email.delivery_delayed
      - name: email.bounced
defaults:
  signing: {scheme: svix}
  retry: {policy: standard}
  userAgent: Svix-Webhooks/1
  headerPrefix: NONE
profiles:
  - profileId: app
    webhook: {notifyUrl: {env: WEBHOOK_URL}}
    signing: {secret: {env: WEBHOOK_SECRET}}
subscriptions:
  - {channel: MAIL, subscriptionId: app, events: ["email.*"], profile: {profileId: app}}
