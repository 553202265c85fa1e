# Webhooks as Clerk sends them, through Svix. Receivers keep verifyWebhook.
hideBuiltInChannels: true
channels:
  - name: USERS
    events:
      - name: user.created
        description: A user has signed up.
        example: {type: user.created, object: event, data: {id: user_1, first_name: Zoë}}
      - name: organizationMembership.created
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
  - {channel: USERS, subscriptionId: app, events: [user.created, organizationMembership.created], profile: {profileId: app}}
