# Webhooks as Stripe sends them. Receivers keep stripe.webhooks.constructEvent.
hideBuiltInChannels: true
channels:
  - name: BILLING
    events:
      - name: invoice.paid
        description: An invoice was paid.
        example: {id: evt_1, object: event, type: invoice.paid, data: {object: {id: in_1, amount_paid: 4200, customer_name: Zoë Müller}}}
      - name: invoice.payment_failed
      - name: customer.subscription.deleted
defaults:
  signing: {scheme: stripe}
  userAgent: Stripe/1.0
  headerPrefix: NONE
profiles:
  - profileId: shop
    webhook: {notifyUrl: {env: WEBHOOK_URL}}
    signing: {secret: {env: WEBHOOK_SECRET}}
subscriptions:
  - {channel: BILLING, subscriptionId: shop, events: ["invoice.*"], profile: {profileId: shop}}
