# Webhooks as Polar sends them: Standard Webhooks, with the secret's characters as the key.
hideBuiltInChannels: true
channels:
  - name: COMMERCE
    events:
      - name: customer.created
        description: A customer was created.
        example:
          type: customer.created
          timestamp: "2026-01-02T03:04:05Z"
          data:
            {id: c-1, type: individual, created_at: "2026-01-02T03:04:05Z", modified_at: null, deleted_at: null, metadata: {}, email: zoe@example.com,
             email_verified: true, name: Zoë, billing_name: null, billing_address: null, tax_id: null, organization_id: o-1, avatar_url: null}
      - name: subscription.past_due
defaults:
  signing: {scheme: polar}
  userAgent: polar.sh webhooks
  headerPrefix: NONE
profiles:
  - profileId: app
    webhook: {notifyUrl: {env: WEBHOOK_URL}}
    signing: {secret: {env: WEBHOOK_SECRET}}
subscriptions:
  - {channel: COMMERCE, subscriptionId: app, events: ["customer.*"], profile: {profileId: app}}
