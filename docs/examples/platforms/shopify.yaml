# Webhooks as Shopify sends them. Receivers keep shopify.webhooks.validate.
hideBuiltInChannels: true
channels:
  - name: SHOP
    events:
      - name: orders/create
        description: An order was placed.
        example: {id: 820982911946154508, total_price: "42.00", currency: EUR}
      - name: orders/cancelled
      - name: app/uninstalled
defaults:
  signing: {scheme: shopify}
  userAgent: Shopify-Captain-Hook
  headerPrefix: NONE
profiles:
  - profileId: app
    webhook: {notifyUrl: {env: WEBHOOK_URL}}
    signing: {secret: {env: WEBHOOK_SECRET}}
    headers: {X-Shopify-API-Version: 2026-01}
    computedHeaders: {X-Shopify-Shop-Domain: event.entityId + ".myshopify.com"}
subscriptions:
  - {channel: SHOP, subscriptionId: app, events: [orders/create], profile: {profileId: app}}
