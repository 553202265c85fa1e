# Customers see only your events.
hideBuiltInChannels: true
channels:
  - name: BILLING
    events:
      - name: invoice.paid
        description: An invoice was paid. `amount` is in cents.
        example: {type: invoice.paid, data: {id: in_1, amount: 4200}}
      - name: invoice.voided
defaults: {userAgent: Northwind/1.0, headerPrefix: Northwind-}

# You hear when any customer's endpoint fails or recovers.
profiles:
  - profileId: notices
    webhook: {notifyUrl: "http://127.0.0.1:3000/notices"}
    signing: {secret: {env: NOTICE_SECRET}}
subscriptions:
  - {channel: BELFRY, subscriptionId: notices, allAccounts: true, events: [], profile: {profileId: notices}}
