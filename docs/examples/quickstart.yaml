# The platform's part: its events, and how new profiles sign their requests.
channels:
  - name: BILLING
    events:
      - name: invoice.paid
        description: An invoice was paid.
        example: {id: in_1, amount: 4200}
      - name: invoice.voided
defaults:
  signing: {scheme: stripe}

# A customer's part: which events go where. This receiver polls, so it needs no URL.
profiles:
  - {profileId: my-laptop, delivery: PULL}
subscriptions:
  - {channel: BILLING, subscriptionId: invoices, events: ["invoice.*"], profile: {profileId: my-laptop}}
