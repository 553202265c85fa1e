# Webhooks as Lago sends them with HMAC: the signature of the body in base64.
hideBuiltInChannels: true
channels:
  - name: BILLING
    events:
      - name: invoice.created
        description: An invoice was issued.
        example: {webhook_type: invoice.created, object_type: invoice, invoice: {lago_id: i-1, total_amount_cents: 4200}}
      - name: wallet.depleted_ongoing_balance
defaults:
  signing: {scheme: base64, header: X-Lago-Signature}
  userAgent: Lago
  headerPrefix: NONE
profiles:
  - profileId: books
    webhook: {notifyUrl: {env: WEBHOOK_URL}}
    signing: {secret: {env: WEBHOOK_SECRET}}
    headers: {X-Lago-Signature-Algorithm: hmac}
    computedHeaders: {X-Lago-Unique-Key: event.eventId}
subscriptions:
  - {channel: BILLING, subscriptionId: books, events: ["*"], profile: {profileId: books}}
