openapi: 3.0.3
info:
  title: belfry
  version: "1"
  license: {name: Apache-2.0, url: "https://www.apache.org/licenses/LICENSE-2.0"}
  description: >-
    Manage event subscriptions and deliver events to webhooks. Errors of /subscriptions/1 have the form requestError.serviceException, also in XML when Accept
    prefers application/xml; all other errors follow RFC 9457. An unsupported method returns 405 with an Allow header. Every response names its node in
    Belfry-Node and carries a request id in X-Request-Id, which the caller may choose. /subscriptions/v1 is an alias of /subscriptions/1. In a request body,
    null is the same as omitting the field, except where an update says that null clears it. Unknown fields are ignored under /subscriptions/1 and rejected
    elsewhere; duplicate fields are rejected everywhere. A request either acts on the account that it specifies or is rejected. Credentials with admin:accounts
    work in another account by sending its id in the header Belfry-Account. They keep their own scopes, and the access is recorded in that account's audit log
    (account.view). With admin:events, the header gives the same access as accountId, and only the events: scopes apply in the other account. Without either
    scope the request returns 403. It returns 400 if the account is unknown, if it specifies different accounts, or if a parameter, header or field specifies an
    account where that would be ignored. Write operations reject misspellings of their parameters, and reject dryRun unless they support it.
servers:
  - {url: /, description: The node that this document comes from.}
security:
  - APIKeyHeader: []
  - Basic: []
  - IBSSOTokenHeader: []
  - OAuth2: []
tags:
  # Config API: tags.
  - {name: Subscriptions, description: Which events of a channel are delivered to which profile. Each channel has its own list.}
  - {name: Profiles, description: "Notification profiles: where and how events are delivered."}
  - {name: Security settings, description: How deliveries authenticate to webhooks.}
  - {name: Certificates, description: Client certificates for mTLS with webhooks. The operations share a limit of 100 requests a minute per account.}
  # End of config API: tags.
  # Own surfaces: tags.
  - {name: Events, description: Post events and track their deliveries.}
  - {name: Catalogue, description: "The channels and event types of the platform, and its defaults for new profiles."}
  - {name: Sign-in, description: Session and Bearer tokens.}
  - {name: Accounts, description: "Accounts, their quotas and their audit log."}
  - {name: API keys, description: Credentials for programs.}
  - {name: Users, description: Credentials with user name and password.}
  - {name: Portal, description: Links that sign customers in to the console of their account.}
  - {name: Cluster, description: "Nodes, partitions, backups and master keys."}
  - {name: Node, description: "Health, metrics and documentation of one node."}
  # End of own surfaces: tags.
paths:
  # Config API: paths.
  /subscriptions/1/subscription:
    get:
      operationId: get-all-subscriptions
      tags: [Subscriptions]
      summary: List the subscriptions of all channels
      description: >-
        belfry extension. Newest first, each with its channel. Takes the same filters as the list of one channel; unknown parameters are rejected.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/FilterApplication"
        - $ref: "#/components/parameters/FilterEntity"
        - $ref: "#/components/parameters/FilterCallsConfiguration"
        - $ref: "#/components/parameters/FilterResource"
        - $ref: "#/components/parameters/FilterUser"
        - $ref: "#/components/parameters/FilterKeyword"
        - $ref: "#/components/parameters/FilterGroup"
        - $ref: "#/components/parameters/SearchSubscriptions"
        - $ref: "#/components/parameters/SortSubscriptions"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/FilterProfile"
        - $ref: "#/components/parameters/FilterEvent"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of subscriptions.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ChannelSubscriptionPage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/subscription/{channel}:
    get:
      operationId: get-subscriptions
      tags: [Subscriptions]
      summary: List the subscriptions of a channel
      description: >-
        Newest first. Filters are combined with AND, including repetitions of the same filter: a subscription must name every value given.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/FilterApplication"
        - $ref: "#/components/parameters/FilterEntity"
        - $ref: "#/components/parameters/FilterCallsConfiguration"
        - $ref: "#/components/parameters/FilterResource"
        - $ref: "#/components/parameters/FilterUser"
        - $ref: "#/components/parameters/FilterKeyword"
        - $ref: "#/components/parameters/FilterGroup"
        - $ref: "#/components/parameters/SearchSubscriptions"
        - $ref: "#/components/parameters/SortSubscriptions"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/FilterProfile"
        - $ref: "#/components/parameters/FilterEvent"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of subscriptions.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SubscriptionPage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    post:
      operationId: create-subscription
      tags: [Subscriptions]
      summary: Create a subscription
      description: >-
        The profile and its authentication settings can be created in the same request: either everything is created or nothing. To use an existing profile or
        existing authentication settings, send only the id. Events that the channel does not have are ignored and listed in the header Belfry-Ignored-Events; if
        none would be left, the request is rejected.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/Channel"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SubscriptionCreate"}
            examples:
              everything:
                summary: Create subscription, profile and authentication settings together
                value: {subscriptionId: shop-sms, name: Shop by SMS, events: [DELIVERY, {event: INBOUND_MESSAGE, format: MO_JSON_2}], criteria: [{applicationId: shop, entityId: eu}, {applicationId: shop, entityId: us}], resources: [ShopSender], users: [ops], profile: {profileId: shop-hook, webhook: {notifyUrl: "https://hooks.shop.example/belfry", contentType: application/json}, security: {authId: shop-hmac, type: HMAC, credentials: {secretKey: a long random text, algorithm: HMAC_SHA_256}}, maxBucketSize: 50, rateLimit: 100}}
              reuse:
                summary: Send all events of the channel to an existing profile
                value: {subscriptionId: shop-all, events: [], profile: {profileId: shop-hook}}
      responses:
        "201":
          description: The ids of the objects created or referenced.
          headers:
            Location: {$ref: "#/components/headers/Location"}
            Belfry-Ignored-Events: {$ref: "#/components/headers/IgnoredEvents"}
            Belfry-Ignored-Members: {$ref: "#/components/headers/IgnoredMembers"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SubscriptionIds"}
              example: {subscriptionId: shop-sms, profile: {profileId: shop-hook, security: {authId: shop-hmac}}}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/subscription/{channel}/{subscriptionId}:
    get:
      operationId: get-subscription
      tags: [Subscriptions]
      summary: Show a subscription
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/SubscriptionId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The subscription.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Subscription"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    put:
      operationId: update-subscription
      tags: [Subscriptions]
      summary: Replace a subscription
      description: >-
        The body replaces the whole subscription: optional fields that are omitted are cleared, and a subscription without criteria, resources and users matches
        everything. The channel and the id cannot be changed. The profile is referenced by its id.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/SubscriptionId"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SubscriptionUpdate"}
            examples:
              switch:
                summary: Send other events to another profile
                value: {name: Shop by SMS, events: [DELIVERY], criteria: [{applicationId: shop}], profile: {profileId: shop-hook-2}}
      responses:
        "200":
          description: The ids of the updated subscription and its profile.
          headers:
            Belfry-Removed-Members: {$ref: "#/components/headers/RemovedMembers"}
            Belfry-Ignored-Events: {$ref: "#/components/headers/IgnoredEvents"}
            Belfry-Ignored-Members: {$ref: "#/components/headers/IgnoredMembers"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SubscriptionIds"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    delete:
      operationId: delete-subscription
      tags: [Subscriptions]
      summary: Delete a subscription
      description: >-
        The profile and the authentication settings are kept. Pending deliveries of the subscription are dropped.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/Channel"
        - $ref: "#/components/parameters/SubscriptionId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "200":
          description: The ids of the deleted subscription and of the profile it used.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SubscriptionIds"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/profiles:
    get:
      operationId: get-profiles
      tags: [Profiles]
      summary: List the notification profiles
      description: >-
        Newest first. Filters are combined with AND.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/SearchProfiles"
        - $ref: "#/components/parameters/SortProfiles"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/FilterAuth"
        - $ref: "#/components/parameters/FilterCertificate"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of profiles.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfilePage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    post:
      operationId: create-profile
      tags: [Profiles]
      summary: Create a notification profile
      description: >-
        You can create authentication settings in the same request, or reference existing ones by id.
      x-scope: subscriptions:manage
      requestBody:
        description: A full definition, which requires a webhook unless its delivery is PULL.
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProfileCreateFull"}
            examples:
              plain:
                summary: Just a URL
                value: {profileId: shop-orders, webhook: {notifyUrl: "https://hooks.shop.example/orders"}}
              knobs:
                summary: Limits, headers and existing authentication settings
                value: {profileId: shop-hook-2, webhook: {notifyUrl: "https://hooks.shop.example/2"}, security: {authId: shop-hmac}, windowSize: 50, connectTimeout: 3000, readTimeout: 15000, enabledSSLProtocols: [TLSv1.3], headers: {X-Tenant: shop}, responseRegex: "^20[0-9]$", retry: {policy: standard}, ordering: NONE}
      responses:
        "201":
          description: The ids of the objects created or referenced.
          headers:
            Location: {$ref: "#/components/headers/Location"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfileIds"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/profiles/{profileId}:
    get:
      operationId: get-profile
      tags: [Profiles]
      summary: Show a notification profile
      description: >-
        Numeric fields that were not set show their defaults.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The profile.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Profile"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    put:
      operationId: update-profile
      tags: [Profiles]
      summary: Update a notification profile
      description: >-
        Fields that are omitted keep their values; null resets a field to its default. The changes also apply to deliveries that are already pending. If the
        request enables a profile that has missed events, the response offers to replay them.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProfileUpdate"}
            examples:
              url:
                summary: Change the URL
                value: {webhook: {notifyUrl: "https://hooks.shop.example/new"}}
              clear:
                summary: Remove the rate limit and the authentication settings
                value: {rateLimit: null, security: null}
      responses:
        "200":
          description: The ids of the updated profile and its authentication settings.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfileIds"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    delete:
      operationId: delete-profile
      tags: [Profiles]
      summary: Delete a notification profile
      description: >-
        Rejected with 400 while subscriptions use the profile; the error text names them.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "200":
          description: The ids of the deleted subscription and of the profile it used.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfileIds"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/endpoints/{profileId}:
    get:
      operationId: get-endpoint
      tags: [Profiles]
      summary: Show a profile with its subscriptions
      description: >-
        belfry extension. The ETag changes with the profile and with each of its subscriptions, also when one is added or removed.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The endpoint.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Endpoint"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    patch:
      operationId: update-endpoint
      tags: [Profiles]
      summary: Change a profile and its subscriptions at once
      description: >-
        belfry extension. Either all changes are made or none, and what the body does not name stays as it is. Unknown fields are rejected, and so is a
        profile with more than 1,000 subscriptions.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/IfMatch"
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/EndpointUpdate"}
            example: {profile: {description: Orders of the shop}, remove: [{channel: EMAIL, subscriptionId: shop-email}]}
      responses:
        "200":
          description: The changes that were made or, with dryRun, would be made, with the pending deliveries that they drop.
          headers:
            Belfry-Removed-Members: {$ref: "#/components/headers/RemovedMembers"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConfigurationChanges"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    delete:
      operationId: delete-endpoint
      tags: [Profiles]
      summary: Delete a profile with its subscriptions
      description: >-
        belfry extension. Deletes all of them or none, and drops their pending deliveries. Rejected for a profile with more than 1,000 subscriptions.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/IfMatch"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The changes that were made or, with dryRun, would be made, with the pending deliveries that they drop.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConfigurationChanges"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/security:
    get:
      operationId: get-security-settings
      tags: [Security settings]
      summary: List authentication settings
      description: >-
        Newest first, with secrets masked. Filters are combined with AND.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/SearchSecurity"
        - $ref: "#/components/parameters/SortSecurity"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/FilterUnused"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of authentication settings.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SecurityPage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    post:
      operationId: create-security-settings
      tags: [Security settings]
      summary: Create authentication settings
      description: >-
        Secrets are encrypted before anything is stored. Fields that do not belong to the type are ignored.
      x-scope: subscriptions:manage
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SecurityCreateFull"}
            examples:
              basic:
                summary: User name and password
                value: {authId: shop-basic, type: BASIC, credentials: {username: belfry, password: a long random text}}
              hmac:
                summary: Sign every body
                value: {authId: shop-signature, type: HMAC, credentials: {secretKey: a long random text, algorithm: HMAC_SHA_256}}
              oauth:
                summary: Get a token from your token endpoint
                value: {authId: shop-oauth, type: OAUTH, credentials: {tokenUrl: "https://id.shop.example/token", grantType: client_credentials, clientId: belfry, clientSecret: a long random text, scope: hooks}}
              custom:
                summary: Secret headers
                value: {authId: shop-key, type: CUSTOM, credentials: {headers: {X-Api-Key: a long random text}}}
      responses:
        "201":
          description: The id of the new authentication settings.
          headers:
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SecurityId"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/security/{authId}:
    get:
      operationId: get-security-setting
      tags: [Security settings]
      summary: Show authentication settings
      description: >-
        Secrets are masked. To see them in clear text, set reveal=true; this requires the scope security:reveal and is recorded in the audit log before the
        response is sent.
      x-scope: subscriptions:read
      parameters:
        - $ref: "#/components/parameters/AuthId"
        - $ref: "#/components/parameters/Reveal"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The authentication settings.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Security"}
              example: {authId: shop-hmac, type: HMAC, credentials: {secretKey: "********", algorithm: HMAC_SHA_256}}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    put:
      operationId: update-security-settings
      tags: [Security settings]
      summary: Update authentication settings
      description: >-
        Fields that are omitted keep their values; null clears an optional one. A secret sent as the mask ******** is kept too, so a response can be edited and
        sent back. Changing the type drops the existing credentials and requires those of the new type in full.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/AuthId"
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SecurityUpdate"}
            examples:
              secret:
                summary: Rotate the secret and keep the old one in use for a while
                value: {credentials: {secretKey: another long random text, previousSecretKeyValidUntil: "2030-01-01T00:00:00Z"}}
      responses:
        "200":
          description: The id of the authentication settings.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SecurityId"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    delete:
      operationId: delete-security-settings
      tags: [Security settings]
      summary: Delete authentication settings
      description: >-
        Rejected with 400 while profiles use these settings; the error text names them.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/AuthId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "200":
          description: The id of the deleted object.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SecurityId"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/certificates:
    get:
      operationId: get-certificates-details-page
      tags: [Certificates]
      summary: List the client certificates
      description: >-
        Newest first unless sorted otherwise.
      x-scope: subscriptions:read
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Search"
        - $ref: "#/components/parameters/FilterExpiresBefore"
        - $ref: "#/components/parameters/FilterInUse"
        - $ref: "#/components/parameters/SortBy"
        - $ref: "#/components/parameters/Direction"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of certificates.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CertificatePage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    post:
      operationId: upload-certificate
      tags: [Certificates]
      summary: Upload a client certificate with its private key
      description: >-
        One PEM or PKCS#12 file holds the private key, its certificate and optionally the chain, in any order; comments between PEM blocks are allowed. The
        key's certificate and its issuers are sent to webhooks, including cross-signed issuers. Other certificates are dropped. A certificate that cannot work,
        such as one that has expired or is not for client authentication, is stored with a warning. The key may be PKCS#8, PKCS#1 or SEC1: RSA with 2048 to 8192
        bits, ECDSA with at least 256 bits, or Ed25519. A PKCS#12 file (AES, 3DES or RC2) or an encrypted key is decrypted with the passphrase, which is not
        stored, and encrypted again before anything is stored.
      x-scope: subscriptions:manage
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CertificateUpload"}
            examples:
              upload:
                summary: A file with an encrypted private key
                value: {certificateId: shop-client-2027, certificateContent: LS0tLS1CRUdJTiBFTkNSWVBURUQgUFJJVkFURSBLRVktLS0tLQpNSUhqTUU0R0NTcUdTSWIzRFFFRkRUQkJNQ2tHQ1NxR1NJYjNEUUVGRERBY0JBaitOd0U3QStPZGV3SUNDQUF3CkRBWUlLb1pJaHZjTkFna0ZBREFVQmdncWhraUc5dzBEQndRSXFDYW5iM0ZNa0dFRWdaRFhwTmwxd1lCOHoxc0cKSldYQ0VORzdrQTZXTU9JdVc2elVtUTR6ZCtNbTdiUjgyR1FPdC9rbERPMzZoM1BnQVNEZHh3OXROMk84b3h6cwpJcGJqVDVmaU9MQ0NUNjhuR2M1YzgxQmQzOUl4cmhBdVlLa0ZIMXFHTU1CRWxOVjRDL0hWNHVGVy9ZdktDRVI1CmxRWGJVRkE1T0k2NG9Ydjd5ZHVRN2V5cURxWHZjcHVTemRxbVJ6aWZnNGZnL3NTNVdzZz0KLS0tLS1FTkQgRU5DUllQVEVEIFBSSVZBVEUgS0VZLS0tLS0KLS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJrakNDQVRtZ0F3SUJBZ0lVSXhTaEhialpRRjNhYnJCQ2d4M0Nkdmp5OURzd0NnWUlLb1pJemowRUF3SXcKSGpFY01Cb0dBMVVFQXd3VFkyeHBaVzUwTG5Ob2IzQXVaWGhoYlhCc1pUQWdGdzB5TmpFeU1qTXhNekF5TWpGYQpHQTh5TVRJMk1URXlPVEV6TURJeU1Wb3dIakVjTUJvR0ExVUVBd3dUWTJ4cFpXNTBMbk5vYjNBdVpYaGhiWEJzClpUQlpNQk1HQnlxR1NNNDlBZ0VHQ0NxR1NNNDlBd0VIQTBJQUJJUkgyMTd0YzN6NUk5N3FMcktGMzkxQk14V2IKbUhIdlJ2LzcrSmVJT3htYzAwMEErZXpkK2RlOFZUbFljZU5CSjV3elF5Y1B0TEgybVBlYkFSZExDa1NqVXpCUgpNQjBHQTFVZERnUVdCQlE1TVhqbkhsUTlGaEZOQmdtdkwwU3VJQy93L0RBZkJnTlZIU01FR0RBV2dCUTVNWGpuCkhsUTlGaEZOQmdtdkwwU3VJQy93L0RBUEJnTlZIUk1CQWY4RUJUQURBUUgvTUFvR0NDcUdTTTQ5QkFNQ0EwY0EKTUVRQ0lHK2xJRk02bExPcnF4Qk9BYWdWZkFLRW5pby92TVdxTVNPZXhRZFprc3RaQWlCcFJIS1BReVBKZzRjQgp2MkVmbFQvNUl3TlhFWE5jcVA4bHFEaFRENzRyZEE9PQotLS0tLUVORCBDRVJUSUZJQ0FURS0tLS0tCg==, passphrase: c2VjcmV0}
      responses:
        "201":
          description: The certificate is stored; its status says whether every node has it.
          headers:
            Location: {$ref: "#/components/headers/Location"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CertificateState"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/certificates/{certificateId}:
    get:
      operationId: get-certificate-details
      tags: [Certificates]
      summary: Show a client certificate
      x-scope: subscriptions:read
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/CertificateId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The certificate.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Certificate"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
    delete:
      operationId: delete-certificate
      tags: [Certificates]
      summary: Delete a client certificate
      description: >-
        Rejected with 400 while profiles use these settings; the error text names them.
      x-scope: subscriptions:manage
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/CertificateId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "200":
          description: The id of the deleted object.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CertificateIdOnly"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "412": {$ref: "#/components/responses/Contract412"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/certificates/status:
    get:
      operationId: get-certificates-statuses-page
      tags: [Certificates]
      summary: List the statuses of the client certificates
      description: >-
        Newest first unless sorted otherwise.
      x-scope: subscriptions:read
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Search"
        - $ref: "#/components/parameters/FilterExpiresBefore"
        - $ref: "#/components/parameters/FilterInUse"
        - $ref: "#/components/parameters/SortBy"
        - $ref: "#/components/parameters/Direction"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of statuses.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CertificateStatePage"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/certificates/status/{certificateId}:
    get:
      operationId: get-certificate-status
      tags: [Certificates]
      summary: Show the status of a client certificate
      x-scope: subscriptions:read
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/CertificateId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The status.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CertificateState"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  /subscriptions/1/certificates/test/webhook:
    post:
      operationId: test-connection-to-webhook
      tags: [Certificates]
      summary: Test a client certificate with a webhook
      description: >-
        Checks whether deliveries with this certificate can reach the URL. Connects as a delivery does, with the `caCertificates`, `enabledSSLProtocols` and
        timeouts of the profile `profileId`, or else of the profiles with this URL, and sends one `OPTIONS` request without body, credentials, signature or
        headers of the profile. No event is sent. An ordinary 400, 401, 403, 404 or 405 of the application counts as SUCCESS. If the response may mean that the
        certificate was rejected, the request is repeated once for comparison, with a self-signed certificate or with TLS 1.2. The test takes at most 20
        seconds. A failed test returns 200 with the result FAIL.
      x-scope: subscriptions:manage
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ConnectionTest"}
            examples:
              test:
                summary: Test with this URL
                value: {certificateId: shop-client-2027, webhookUrl: "https://hooks.shop.example/belfry"}
      responses:
        "200":
          description: The result of the test.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConnectionTestResult"}
        "400": {$ref: "#/components/responses/Contract400"}
        "401": {$ref: "#/components/responses/Contract401"}
        "403": {$ref: "#/components/responses/Contract403"}
        "404": {$ref: "#/components/responses/Contract404"}
        "429": {$ref: "#/components/responses/Contract429"}
        "500": {$ref: "#/components/responses/Contract500"}
        "503": {$ref: "#/components/responses/Contract503"}
  # End of config API: paths.
  # Own surfaces: paths.
  /auth/1/password:
    put:
      operationId: changePassword
      tags: [Sign-in]
      summary: Change your own password
      description: >-
        Available to every user, regardless of scopes. Requires the current password. All sessions of the user are ended, and the response contains the token of
        a new one. Repeated failures for one user name or from one network return 429.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PasswordRequest"}
            example: {username: ana@example.com, password: correct horse battery, newPassword: battery staple correct}
      responses:
        "200":
          description: The token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/session:
    post:
      operationId: openSession
      tags: [Sign-in]
      summary: Exchange user name and password for a session token
      description: >-
        Send the token as "Authorization: IBSSO <token>". It is valid for an hour; POST /auth/1/session/renewal gets a new one. Repeated failures for one user
        name or from one network return 429.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SessionRequest"}
            example: {username: ana@example.com, password: correct horse battery}
      responses:
        "200":
          description: The token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    get:
      operationId: showSession
      tags: [Sign-in]
      summary: Show who is making this request
      description: >-
        The account, the key or user, and the scopes in effect. Works without a quorum.
      responses:
        "200":
          description: The caller.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Caller"}
              example: {accountId: default, username: ops@example.com, scopes: ["subscriptions:manage", "events:read"], tokenExpiresAt: "2026-11-23T10:00:00Z"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: endSession
      tags: [Sign-in]
      summary: Revoke the token of this request
      description: >-
        The token stops working on every node at once, and so does every other token of the same session. Without a quorum the request returns 503. This node
        rejects the token immediately, and the others do once the quorum is back.
      responses:
        "204":
          description: The token is revoked.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/session/renewal:
    post:
      operationId: renewSession
      tags: [Sign-in]
      summary: Renew the token of this request
      description: >-
        Returns a new token for the same session. The old token stays valid until it expires. Both have the permissions of the user or key. A session ends
        twelve hours after sign-in, however often it was renewed. Works without a quorum.
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "200":
          description: The token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RenewedToken"}
              example: {token: eyJq.c2ln, tokenExpiresAt: "2026-11-23T10:00:00Z", sessionEndsAt: "2026-11-23T20:00:00Z"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/oidc/attempt:
    post:
      operationId: beginSignIn
      tags: [Sign-in]
      summary: Begin a sign-in at the identity provider
      description: >-
        The console does this for the operator's staff. Send the browser to url, and keep attempt in that browser. Returns 404 without --oidc-issuer, and 503
        if the provider cannot be reached.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SignInAttemptRequest"}
            example: {next: /console/events}
      responses:
        "200":
          description: The attempt.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignInAttempt"}
        "400": {$ref: "#/components/responses/Problem400"}
        "404": {$ref: "#/components/responses/Problem404"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/oidc/session:
    post:
      operationId: finishSignIn
      tags: [Sign-in]
      summary: Exchange the identity provider's code for a session token
      description: >-
        Any node can finish an attempt. The token uses the IBSSO scheme, and can be renewed for as long as --oidc-session says. Returns 403 if no rule matches
        the person or their user is disabled. Needs a quorum only if the user is new or has changed.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SignInCode"}
            example: {attempt: eyJz.c2ln, state: state-of-the-attempt, code: code-of-the-provider}
      responses:
        "200":
          description: The token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SignInSession"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/portal-session:
    post:
      operationId: openPortalSession
      tags: [Portal]
      summary: Redeem a portal link
      description: >-
        The portal does this when the customer clicks Continue. Each link can be redeemed once in the whole cluster. The token uses the IBSSO scheme. It expires
        with the link, after twelve hours at most, and cannot be renewed.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PortalSessionRequest"}
            example: {token: blfp_token-of-the-link}
      responses:
        "200":
          description: The token of the session.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /auth/1/oauth2/token:
    post:
      operationId: issueToken
      tags: [Sign-in]
      summary: Get a Bearer token for an API key (OAuth2, client_credentials)
      description: >-
        client_id is the id of the key and client_secret the whole key; both may be sent with Basic authentication instead. The token has the permissions of the
        key and is valid only as long as the key is.
      security: []
      requestBody:
        required: true
        content:
          application/x-www-form-urlencoded:
            schema: {$ref: "#/components/schemas/TokenRequest"}
            example: {grant_type: client_credentials, client_id: $KEY_ID, client_secret: $KEY}
      responses:
        "200":
          description: The token.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400":
          description: The request is invalid or the grant type is not supported.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OAuthError"}
        "401":
          description: The client is unknown or its secret is wrong.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OAuthError"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts:
    get:
      operationId: listAccounts
      tags: [Accounts]
      summary: List all accounts
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/SortNamed"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of accounts.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountPage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    post:
      operationId: createAccount
      tags: [Accounts]
      summary: Create an account
      description: Fields other than accountId and name require the scope admin:accounts.
      x-scope: admin:customers
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountCreate"}
            example: {accountId: acme, name: Acme Ltd}
      responses:
        "201":
          description: The new account.
          headers:
            Location: {required: true, description: The path of the new object., schema: {type: string}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Account"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}:
    get:
      operationId: getAccount
      tags: [Accounts]
      summary: Show an account
      description: >-
        Callers can always see their own account; with admin:accounts they can see all accounts.
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The account.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Account"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: updateAccount
      tags: [Accounts]
      summary: Rename, disable or enable an account
      description: >-
        Fields that are omitted keep their values; null clears one. A disabled account cannot make requests and gets no deliveries.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountUpdate"}
            example: {disabled: true}
      responses:
        "200":
          description: The updated account.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Account"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: deleteAccount
      tags: [Accounts]
      summary: Delete an empty account
      description: >-
        Its keys and users are deleted with it. Its subscriptions, profiles, authentication settings and certificates must be deleted first. Its audit log stays
        readable under /accounts/1/deleted-accounts. Its events are erased, by an erasure that the account default lists.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "204":
          description: The account is deleted.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/configuration:
    put:
      operationId: applyConfiguration
      tags: [Accounts]
      summary: Apply a configuration
      description: >-
        Creates and changes subscriptions, profiles, authentication settings and certificates of the caller's account to match the body. Either all changes are
        made or none. Fields that an object omits get their defaults; omitted or masked secrets are kept, and so is a refresh token that has replaced the given
        one. Applying the same configuration again changes nothing. A certificate cannot be changed: upload a new one under a new id. Rejected while the cluster
        has nodes of an earlier version. Without security:reveal, a secret that differs from the stored one is recorded in the audit log, even in a dry run.
        After 10 differing secrets for one object, or 500 for the account, in five minutes, requests that contain such a secret return 429, whether it differs
        or not. The body can also have the platform's channels and defaults, which its other objects can use. Changing them requires admin:accounts.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/DryRun"
        - $ref: "#/components/parameters/IfMatch"
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Configuration"}
            example:
              securitySettings: [{authId: shop-hmac, type: HMAC, credentials: {algorithm: HMAC_SHA_256, secretKey: "choose a long random text"}}]
              profiles: [{profileId: shop-hook, webhook: {notifyUrl: "https://hooks.shop.example/in"}, security: {authId: shop-hmac}}]
              subscriptions: [{channel: SMS, subscriptionId: shop-sms, events: [DELIVERY], profile: {profileId: shop-hook}}]
      responses:
        "200":
          description: The changes that were made or, with dryRun, would be made. Unchanged objects are not listed.
          headers:
            ETag: {$ref: "#/components/headers/ChangesETag"}
            Belfry-Removed-Members: {$ref: "#/components/headers/RemovedMembers"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConfigurationChanges"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/certificates/{certificateId}/renewal-test:
    post:
      operationId: testRenewal
      tags: [Certificates]
      summary: Test a replacement client certificate
      description: >-
        Runs the connection test with the new certificate for every profile that uses the one in the path, and changes nothing. For a profile with OAuth 2.0 it
        also asks for an access token, unless the grant is refresh_token. Profiles with the same URL, connection settings and OAuth settings share one test, and
        pull profiles need none. At most 1,000 tests are made, 16 at a time and within 20 seconds; the others are UNTESTED. An account can have two such
        requests at a time on a node.
      x-scope: subscriptions:manage
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/CertificateId"
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Renewal"}
            example: {newCertificateId: shop-client-2028}
      responses:
        "200":
          description: The results, including failed tests.
          headers:
            ETag: {description: "Identifies the new certificate and the tested connections. Send it in If-Match with the renewal.", schema: {type: string}}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RenewalTest"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/certificates/{certificateId}/renewal:
    post:
      operationId: renewCertificate
      tags: [Certificates]
      summary: Move all profiles to a new client certificate
      description: >-
        Assigns the new certificate to all profiles that use the one in the path, up to 19,999, in one change and without a test. Their other fields do not
        change. The old certificate is kept and can be deleted right away. If you send the ETag of a test in If-Match, the request returns 412 when the
        connection settings have changed since that test. Returns 409 while the cluster has nodes of release 0.1.
      x-scope: subscriptions:manage
      x-rate-limit: {requests: 100, seconds: 60, per: account}
      parameters:
        - $ref: "#/components/parameters/CertificateId"
        - $ref: "#/components/parameters/IfMatch"
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Renewal"}
            example: {newCertificateId: shop-client-2028}
      responses:
        "200":
          description: The profiles were moved.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MovedProfiles"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /catalogue/1/channels:
    get:
      operationId: listChannels
      tags: [Catalogue]
      summary: List the channels and their event types
      description: >-
        All channels in alphabetical order, in one response. The catalogue is the same for all accounts.
      parameters:
        - $ref: "#/components/parameters/CatalogueView"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The channels.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CatalogueChannels"}
              example: {results: [{name: BILLING, description: Invoices and payments, events: [{name: invoice.paid, description: An invoice was paid., example: {id: in_1, total: 4200}}]}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    patch:
      operationId: hideBuiltInChannels
      tags: [Catalogue]
      summary: Hide or show all built-in channels
      description: >-
        true hides all built-in channels but BELFRY, also those that later releases add. false shows all of them. A single channel can be shown or hidden
        afterwards.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/Consistency"
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: false, required: [hideBuiltInChannels], properties: {hideBuiltInChannels: {type: boolean}}}
            example: {hideBuiltInChannels: true}
      responses:
        "200":
          description: The changes that were made.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConfigurationChanges"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /catalogue/1/channels/{channel}:
    get:
      operationId: getChannel
      tags: [Catalogue]
      summary: Show a channel
      description: >-
        The event types are in alphabetical order.
      parameters:
        - $ref: "#/components/parameters/CatalogueName"
        - $ref: "#/components/parameters/CatalogueView"
        - $ref: "#/components/parameters/CatalogueEvents"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The channel.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CatalogueChannel"}
              example: {name: BILLING, description: Invoices and payments, events: [{name: invoice.paid, description: An invoice was paid., example: {id: in_1, total: 4200}}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: putChannel
      tags: [Catalogue]
      summary: Declare a channel
      description: >-
        Creates your own channel, or replaces all that is declared of a channel. Event types that are omitted are deleted; if a subscription names one, the
        request returns 409. For a built-in channel, send the event types to add. The body can have 4 MiB: send a larger channel in parts with PATCH.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/CatalogueName"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CatalogueChannelIn"}
            example: {description: Invoices and payments, events: [{name: invoice.paid, description: An invoice was paid., example: {id: in_1, total: 4200}}]}
      responses:
        "200":
          description: The channel.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CatalogueChannel"}
              example: {name: BILLING, description: Invoices and payments, events: [{name: invoice.paid, description: An invoice was paid., example: {id: in_1, total: 4200}}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    patch:
      operationId: updateChannel
      tags: [Catalogue]
      summary: Change a part of a channel
      description: >-
        Fields that are omitted keep their values. A missing channel is created.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/CatalogueName"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CatalogueChannelUpdate"}
            example: {events: [{name: invoice.voided}], remove: [invoice.draft]}
      responses:
        "200":
          description: The channel, without examples and schemas.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CatalogueChannel"}
              example: {name: BILLING, events: [{name: invoice.paid}, {name: invoice.voided}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: deleteChannel
      tags: [Catalogue]
      summary: Delete a channel
      description: >-
        Deletes your own channel, or all that is declared of a built-in one. What subscriptions use cannot be deleted: archive it instead.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/CatalogueName"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "204": {description: The channel was deleted.}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /catalogue/1/defaults:
    get:
      operationId: getProfileDefaults
      tags: [Catalogue]
      summary: Show the defaults of new profiles
      description: >-
        The values that a new profile takes for the fields that it does not set. A field that is absent has its built-in default.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The defaults.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfileDefaults"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: setProfileDefaults
      tags: [Catalogue]
      summary: Replace the defaults of new profiles
      description: >-
        A field that is omitted returns to its built-in default. A profile records the defaults when it is created, so existing profiles do not change.
        Deliveries to the webhook.url of an event have no profile, and use the current defaults.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProfileDefaults"}
            example: {signing: {scheme: stripe, header: Acme-Signature}, retry: {policy: standard}, userAgent: Acme-Webhooks/1.0, headerPrefix: Acme-}
      responses:
        "200":
          description: The saved defaults.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProfileDefaults"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "412": {$ref: "#/components/responses/Problem412"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/quotas:
    get:
      operationId: getClusterQuotas
      tags: [Accounts]
      summary: Show the quotas of the cluster
      description: >-
        The maximum number of accounts, and the defaults for accounts without quotas of their own.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The quotas of the cluster.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterQuotas"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: setClusterQuotas
      tags: [Accounts]
      summary: Change the quotas of the cluster
      description: >-
        Fields that are omitted keep their values; null resets one to the built-in default. Objects above a lowered quota are kept, but no new ones can be
        created.
      x-scope: admin:accounts
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ClusterQuotasUpdate"}
            example: {accounts: 5000000, profiles: 200000}
      responses:
        "200":
          description: The updated quotas.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterQuotas"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/quotas:
    get:
      operationId: getAccountQuotas
      tags: [Accounts]
      summary: Show the quotas and usage of an account
      description: >-
        Callers can always see the quotas of their own account; with admin:accounts they can see those of all accounts.
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The quotas of the account.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountQuotas"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: setAccountQuotas
      tags: [Accounts]
      summary: Change the quotas of an account
      description: >-
        Fields that are omitted keep their values; null resets one to the cluster's default. Objects above a lowered quota are kept, but no new ones can be
        created.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/AccountId"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountQuotasUpdate"}
            example: {profiles: 500000, users: null}
      responses:
        "200":
          description: The updated quotas.
          headers:
            Belfry-Warning: {$ref: "#/components/headers/Warning"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountQuotas"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/signing-secret:
    get:
      operationId: getAccountSigningSecret
      tags: [Accounts]
      summary: Show the signing secret of an account
      description: >-
        This secret signs deliveries to an event's own webhook.url, which have no profile. Each request is recorded in the audit log before the response is
        sent.
      x-scope: signing:reveal
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The secret.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningSecret"}
              example: {secretKey: whsec_a418S1VyFR5IBsmXAKdQuXmMpUVOiKE1dd4iCz6xWTqh, inUse: true}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/signing-secret/rotate:
    post:
      operationId: rotateAccountSigningSecret
      tags: [Accounts]
      summary: Rotate the signing secret of an account
      description: >-
        Until previousSecretKeyValidUntil, webhook-signature contains one signature for each of the two secrets. During that time, another rotation with an
        overlap is rejected with 409.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SigningSecretRotation"}
            examples:
              overlap:
                summary: Both secrets sign for a day
                value: {}
              leaked:
                summary: The old secret has leaked
                value: {previousSecretKeyValidUntil: null}
      responses:
        "200":
          description: The secret was rotated. Use GET to read the new one.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningSecretRotated"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/portal-links:
    post:
      operationId: createPortalLink
      tags: [Portal]
      summary: Create a link to the portal of an account
      description: >-
        A single-use link that opens the console for this account only. Clicking Continue redeems it; a GET does not. Callers can grant only scopes that they
        hold. With admin:accounts they can grant every scope that a link can have. With admin:customers they can grant the default scopes without holding
        them, in every account but default and their own. The link and its session end early when the account, or the key or user that
        created it, is disabled or deleted. An account can have 10,000 links that have not expired.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PortalLinkRequest"}
            example: {expiresInSeconds: 3600, scopes: ["subscriptions:manage", "events:read"], returnUrl: "https://app.example.com/settings"}
      responses:
        "201":
          description: The link. Its URL is not stored and cannot be shown again.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PortalLink"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/portal-links/{linkId}:
    delete:
      operationId: revokePortalLink
      tags: [Portal]
      summary: Revoke a portal link and its session
      description: The scope admin:customers is enough in every account but default and the caller's own.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - {name: linkId, in: path, required: true, description: The id of the link., schema: {type: string}, example: 0k3v9x2m7q1c}
      responses:
        "204":
          description: The link is revoked.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/keys:
    get:
      operationId: listKeys
      tags: [API keys]
      summary: List the API keys of an account
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/SortNamed"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of keys, without secrets.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyPage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    post:
      operationId: createKey
      tags: [API keys]
      summary: Create an API key
      description: >-
        The response contains the secret, which is not stored and cannot be shown again. Callers can grant only scopes that they hold. With admin:accounts they
        can grant any scope. A key with address ranges or an expiry date can only create keys within the same restrictions.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/KeyCreate"}
            example: {name: billing, scopes: ["events:write"], expiresAt: "2100-01-01T00:00:00Z"}
      responses:
        "201":
          description: The new key.
          headers:
            Location: {required: true, description: The path of the new object., schema: {type: string}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyCreated"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/keys/{keyId}:
    get:
      operationId: getKey
      tags: [API keys]
      summary: Show an API key without its secret
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/KeyId"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The key.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Key"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: updateKey
      tags: [API keys]
      summary: Update an API key
      description: >-
        Fields that are omitted keep their values; null clears one. A key with scopes that the caller lacks can only be disabled. A caller whose key has address
        ranges or an expiry date can grant nothing beyond them.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/KeyId"
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/KeyUpdate"}
            example: {disabled: true}
      responses:
        "200":
          description: The updated key.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Key"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: deleteKey
      tags: [API keys]
      summary: Delete an API key and revoke its tokens
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/KeyId"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "204":
          description: The key is deleted.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/users:
    get:
      operationId: listUsers
      tags: [Users]
      summary: List the users of an account
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/SortNamed"
        - $ref: "#/components/parameters/SortDirection"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of users, without secrets.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UserPage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    post:
      operationId: createUser
      tags: [Users]
      summary: Create a user
      description: >-
        User names are unique across all accounts, because Basic authentication does not name the account. Callers can grant only scopes that they hold. With
        admin:accounts they can grant any scope. Users have no address ranges and no expiry date, so a key that has either cannot create users.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UserCreate"}
            example: {username: ana@example.com, password: correct horse battery, scopes: ["subscriptions:read"]}
      responses:
        "201":
          description: The new user.
          headers:
            Location: {required: true, description: The path of the new object., schema: {type: string}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/User"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/users/{username}:
    get:
      operationId: getUser
      tags: [Users]
      summary: Show a user without the password
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Username"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The user.
          headers:
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/User"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: updateUser
      tags: [Users]
      summary: Update a user
      description: >-
        Every change ends the sessions of the user. Fields that are omitted keep their values; null clears one. A user with scopes that the caller lacks can
        only be disabled. A key with address ranges or an expiry date can remove permissions, but can neither grant any nor set a password.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Username"
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/IfMatch"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UserUpdate"}
            example: {disabled: true}
      responses:
        "200":
          description: The updated user.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/User"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: deleteUser
      tags: [Users]
      summary: Delete a user and revoke their tokens
      description: The API keys that the user has created keep working. A Belfry-Warning header names them.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Username"
        - $ref: "#/components/parameters/IfMatch"
      responses:
        "204":
          description: The user is deleted.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "412": {$ref: "#/components/responses/Problem412"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/users/{username}/keys:
    get:
      operationId: listUserKeys
      tags: [Users]
      summary: List the API keys that a user has created
      description: >-
        Keys keep working when their creator is disabled or deleted, and are listed here afterwards too. With admin:accounts the list covers all accounts.
        Keys from release 0.4 or earlier have no creator.
      x-scope: accounts:manage
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - $ref: "#/components/parameters/Username"
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of keys, without secrets.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/KeyPage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/accounts/{accountId}/audit:
    get:
      operationId: listAudit
      tags: [Accounts]
      summary: Show the audit log of an account, newest first
      description: >-
        "Accept: text/csv" or "Accept: application/x-ndjson" returns a file with up to 10000 records, as GET /events/1/events does; page and size cannot be
        combined with it. CSV has one line per changed field. Records of a deleted account with the same id are included only for callers with admin:accounts
        that do not send Belfry-Account. They come last and are marked with accountDeletedAt, which is then also the last CSV column.
      x-scope: audit:read
      parameters:
        - $ref: "#/components/parameters/AccountId"
        - {name: from, in: query, description: Only records from this time on., schema: {type: string, format: date-time}}
        - {name: to, in: query, description: Only records before this time., schema: {type: string, format: date-time}}
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of records.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditPage"}
            text/csv:
              schema: {type: string, format: binary}
            application/x-ndjson:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/deleted-accounts:
    get:
      operationId: listDeletedAccounts
      tags: [Accounts]
      summary: List the deleted accounts whose audit logs are kept
      description: >-
        Most recently deleted first. A log is kept for --deleted-audit-age, 90 days by default; an account without records is not listed. Returns 409 while a
        node runs an earlier version.
      x-scope: admin:accounts
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of deleted accounts.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeletedAccountPage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /accounts/1/deleted-accounts/{deletedId}/audit:
    get:
      operationId: listDeletedAudit
      tags: [Accounts]
      summary: Show the audit log of a deleted account, newest first
      description: >-
        "Accept: text/csv" or "Accept: application/x-ndjson" returns a file with up to 10000 records, as GET /events/1/events does; page and size cannot be
        combined with it. CSV has one line per changed field. If several deleted accounts had the id, accountDeletedAt tells their records apart. A current
        account with the id is not included.
      x-scope: admin:accounts
      parameters:
        - {name: deletedId, in: path, required: true, description: The id that the account had., schema: {type: string}, example: acme}
        - {name: from, in: query, description: Only records from this time on., schema: {type: string, format: date-time}}
        - {name: to, in: query, description: Only records before this time., schema: {type: string, format: date-time}}
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: One page of records.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditPage"}
            text/csv:
              schema: {type: string, format: binary}
            application/x-ndjson:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/nodes:
    get:
      operationId: listNodes
      tags: [Cluster]
      summary: List the nodes of the cluster
      description: >-
        Uses this node's local state. Works without a quorum.
      x-scope: admin:cluster
      responses:
        "200":
          description: The nodes.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Nodes"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
  /cluster/1/partitions:
    get:
      operationId: listPartitions
      tags: [Cluster]
      summary: List the partitions and their owners
      description: >-
        Uses this node's local state. Works without a quorum.
      x-scope: admin:cluster
      responses:
        "200":
          description: The partitions.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Partitions"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
  /cluster/1/health:
    get:
      operationId: showClusterHealth
      tags: [Cluster]
      summary: Show the health of every node
      description: >-
        Asks all nodes, with or without a quorum, and lists those that do not respond within 2 s. Indexes count all entries of a group's log.
      x-scope: admin:cluster
      responses:
        "200":
          description: The health of the nodes.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterHealth"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/event-groups:
    get:
      operationId: listEventGroups
      tags: [Cluster]
      summary: List the event groups
      description: >-
        The raft groups that store events, as this node knows them. Works without a quorum.
      x-scope: admin:cluster
      responses:
        "200":
          description: The event groups.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventGroups"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    put:
      operationId: setEventGroups
      tags: [Cluster]
      summary: Raise the number of event groups
      description: >-
        Each account's new events go to one group, and the leaders of the groups are spread over the nodes. The groups start within seconds of the response;
        ordering and idempotency are preserved throughout. Sending the current number changes nothing. Returns 409 if the number is lower than the current one,
        a node runs an older version, or a disk is nearly full.
      x-scope: admin:cluster
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/EventGroupsUpdate"}
            example: {count: 4}
      responses:
        "200":
          description: The event groups.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventGroups"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/digests:
    get:
      operationId: listDigests
      tags: [Cluster]
      summary: Compare the replicated state of all nodes
      description: >-
        Nodes at the same index have the same digest, unless one of them is damaged. Every node reads its whole state for this, for one request at a time and 20 s at most; a node that cannot compute its digest says why. Secrets are included as they are stored, encrypted.
      x-scope: admin:cluster
      parameters:
        - {name: group, in: query, required: false, description: config is the configuration; events-0 and so on are the outboxes of the event groups with their pending deliveries and dead letters; events is the same as events-0., schema: {type: string, enum: [config, events, events-0, events-1, events-2, events-3, events-4, events-5, events-6, events-7], default: config}}
        - {name: nodeId, in: query, required: false, description: Ask only this node., schema: {type: string, minLength: 1, maxLength: 255}}
      responses:
        "200":
          description: The digests.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterDigests"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/backup:
    get:
      operationId: backUp
      tags: [Cluster]
      summary: Download a backup of the configuration
      description: >-
        All accounts, keys, users, subscriptions, profiles, authentication settings, certificates and audit logs as of one moment, to be restored with "belfry
        backup restore". Secrets are included as they are stored, encrypted; using them requires the master key file, which is not included. Events are included
        only with events=true. Each node makes one backup at a time, in at most 10 minutes and of at most 16 GiB; an incomplete download is rejected by the
        restore.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/Consistency"
        - name: events
          in: query
          description: >-
            Include the outbox: pending deliveries, dead letters and event ids of all accounts, with payloads. Also requires the scopes events:read and admin:accounts. Earlier versions of belfry cannot restore such a file.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The backup.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/master-keys:
    get:
      operationId: showMasterKeys
      tags: [Cluster]
      summary: Show which master keys the nodes have and which are in use
      description: >-
        Every node reads its master key file again first. A key that no account needs and that is not in use can be removed from the files. Keys are identified by number and check value, which reveals nothing about the key.
      x-scope: admin:cluster
      responses:
        "200":
          description: The master keys.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MasterKeys"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/master-keys/rotate:
    post:
      operationId: rotateMasterKey
      tags: [Cluster]
      summary: Switch to the newest master key
      description: >-
        Every node must have the key in its master key file; otherwise the error names a node that lacks it. The data keys of the accounts are re-encrypted with it within seconds; GET /cluster/1/master-keys shows the progress. If the newest key is already in use, nothing changes.
      x-scope: admin:cluster
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "204":
          description: The newest master key is in use.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/authority:
    get:
      operationId: showAuthority
      tags: [Cluster]
      summary: Show the certificate authority of the nodes
      description: >-
        Clients that trust it can use the API of nodes with --api-tls auto. Returns 404 if the nodes have certificates of another authority.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The authority.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [certificate]
                properties:
                  certificate: {type: string, description: Certificate in PEM form.}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/join-tokens:
    get:
      operationId: listJoinTokens
      tags: [Cluster]
      summary: List the join tokens
      description: >-
        The newest first, with those that were used or expired within the last day.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The join tokens, without their secrets.
          headers:
            Belfry-Staleness-Ms: {$ref: "#/components/headers/Staleness"}
          content:
            application/json:
              schema:
                type: object
                additionalProperties: false
                required: [joinTokens]
                properties:
                  joinTokens: {type: array, maxItems: 100, items: {$ref: "#/components/schemas/JoinToken"}}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    post:
      operationId: createJoinToken
      tags: [Cluster]
      summary: Create a join token for one new node
      description: >-
        The token works once, within an hour. A node of the cluster can read and change everything, like admin:accounts. Returns 409 if the nodes have
        certificates of another authority (--peer-tls-cert).
      x-scope: admin:accounts
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "201":
          description: The token, which is not shown again.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JoinToken"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/join-tokens/{tokenId}:
    delete:
      operationId: revokeJoinToken
      tags: [Cluster]
      summary: Revoke a join token
      description: >-
        The token can no longer be used. A node that has already joined stays in the cluster.
      x-scope: admin:cluster
      parameters:
        - name: tokenId
          in: path
          required: true
          description: Id of the token, as the list shows it.
          example: 019ab5c0-0000-7000-8000-000000000004
          schema: {type: string}
      responses:
        "204":
          description: The token is revoked.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/leader/transfer:
    post:
      operationId: transferLeader
      tags: [Cluster]
      summary: Transfer leadership to another node
      description: >-
        The cluster chooses the most up-to-date node. The response is sent once that node leads.
      x-scope: admin:cluster
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "204":
          description: Another node is the leader.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/nodes/{nodeId}:
    delete:
      operationId: removeNode
      tags: [Cluster]
      summary: Remove a node from the cluster
      description: >-
        A running node finishes the requests in flight, loses its vote and shuts down; 503 means that it needs more time, so repeat the request. A node that is
        unreachable is removed at once. 409 means that the other nodes would have no quorum, or that the node has history that no other node has yet.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/NodeId"
      responses:
        "204":
          description: The node is no longer a member.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /cluster/1/nodes/{nodeId}/drain:
    post:
      operationId: drainNode
      tags: [Cluster]
      summary: Drain a node for maintenance
      description: >-
        The node finishes the requests in flight, hands its partitions to other nodes and reports not ready at /readyz. It keeps its vote, serves requests and
        may be the leader. It stays drained across restarts until the drain is ended or its data directory is emptied. Any node accepts the request. The
        response is sent when the node has recorded the drain; the partitions move within seconds. Draining the last live node that delivers is rejected with
        409, and so is draining a node that does not respond.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/NodeId"
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "204":
          description: The node is drained.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    delete:
      operationId: undrainNode
      tags: [Cluster]
      summary: End the drain of a node
      description: >-
        The node gets partitions again. Ending a drain that does not exist is not an error.
      x-scope: admin:cluster
      parameters:
        - $ref: "#/components/parameters/NodeId"
      responses:
        "204":
          description: The node is not drained.
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/events:
    post:
      operationId: publishEvents
      tags: [Events]
      summary: Post one event, an array of up to 1000, or one event per line
      description: >-
        202 means that the events and their deliveries are fsynced on a quorum. One invalid event rejects the whole request, and the error points at it. A node can be configured to accept fewer and smaller events. Choose your own eventId to make the request safe to repeat.


        With the scope admin:events, ?accountId= sets the account of all events, or each event sets its own in accountId. The whole request is rejected if one
        of the accounts does not exist or is disabled, or if an event's account differs from the one in the query or header. Ids, rates and quotas apply per
        account. If the filters of one account need more than its share of the processors, the events of the others are accepted, and the request returns
        unknown_outcome with the id of that account.


        With "Prefer: handling=lenient" or ?handling=lenient, an event that can never succeed gets a REJECTED receipt instead, and the others are accepted.
        Temporary refusals still fail the request, with 429 or 503. So does, with a 4xx, a body that is too large, has too many events or cannot be taken apart.
        Credentials that may not post for an event's account fail it with 403. An account in the query or header that does not exist, or differs from an event's, fails it with 400.


        CloudEvents 1.0 are accepted in all three modes of the HTTP binding: structured, batched, and binary, with the attributes in headers and the data as a body of application/json or a type ending in +json. type is the channel and the event, separated by a dot; data is the payload, an object. The eventId is source and id separated by a space, or a hash of both if that exceeds 255 bytes. time becomes occurredAt, and subject becomes the resource unless the extension resource is set. Other extensions are applicationid, entityid, callsconfigurationid, user, format and orderingkey (or else partitionkey), and accountid, which is the accountId. With the scope admin:events, the attribute account is rejected in its place. All other attributes are allowed and ignored. Errors point at attributes: /type is the header ce-type, /data the body.
      x-scope: events:write
      parameters:
        - {name: handling, in: query, description: "lenient: reject events one by one. It overrides Prefer.", schema: {type: string, enum: [strict, lenient], default: strict}}
        - {name: Prefer, in: header, description: "handling=lenient does the same (RFC 7240). Other preferences are ignored.", schema: {type: string}}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              oneOf:
                - {$ref: "#/components/schemas/EventIn"}
                - {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/EventIn"}}
            example: {eventId: order-4711, channel: SMS, event: DELIVERY, applicationId: shop, payload: {messageId: m-1, to: "441632960100"}}
          application/x-ndjson:
            schema: {type: string, format: binary}
            example: |
              {"eventId":"order-4712","channel":"SMS","event":"DELIVERY","payload":{"messageId":"m-2"}}
              {"eventId":"order-4713","channel":"SMS","event":"DELIVERY","payload":{"messageId":"m-3"}}
          application/cloudevents+json:
            schema: {$ref: "#/components/schemas/CloudEvent"}
            example: {specversion: "1.0", id: "4711", source: "/orders", type: SMS.DELIVERY, applicationid: shop, data: {messageId: m-1, to: "441632960100"}}
          application/cloudevents-batch+json:
            # Without allOf, every post of a client from openapi-python-client fails on this array.
            schema: {allOf: [{type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/components/schemas/CloudEvent"}}]}
            example: [{specversion: "1.0", id: "4714", source: "/orders", type: SMS.DELIVERY, data: {messageId: m-4}}]
      responses:
        "202":
          description: One receipt per event, in the order of the request.
          headers:
            Preference-Applied: {description: "handling=lenient, if the request was handled that way.", schema: {type: string}}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Receipts"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    get:
      operationId: searchEvents
      tags: [Events]
      summary: Search events, newest first
      description: >-
        Filters are combined with AND; status, profileId and subscriptionId must match the same delivery. A page may be short or even empty although there are
        more results: continue as long as there is a nextCursor. A page that may lack events has incomplete and gaps. Unknown parameters are
        rejected.


        "Accept: text/csv" or "Accept: application/x-ndjson" returns a file with up to 10000 events, which may take up to two minutes; cursor can be combined
        with it, limit cannot. NDJSON has the objects of the page, one per line. CSV has one line per delivery, with all cells quoted; a cell that a spreadsheet
        would evaluate, because it begins with =, +, -, @ or a tab, is prefixed with an apostrophe. An incomplete file says so in its last line, an object with
        the field incomplete or a line whose first cell begins with "# incomplete", with the cursor to continue from. Each node runs up to 4 exports per account
        at a time. Further requests return 429 with Retry-After; another node may have capacity.
      x-scope: events:read
      parameters:
        - {name: search, in: query, description: "A whole value of the payload, in any case, such as a message id; a phone number in any notation, or at least its last 7 digits; an event id, the id of a CloudEvent, a delivery id, a webhook-id, or a webhook URL with or without its scheme.", schema: {type: string, minLength: 1, maxLength: 255}}
        - $ref: "#/components/parameters/QEventId"
        - $ref: "#/components/parameters/QChannel"
        - $ref: "#/components/parameters/QEvent"
        - {name: status, in: query, description: "The status of a delivery, or UNMATCHED for events without deliveries.", schema: {type: string, enum: [PENDING, RETRYING, DELIVERED, DEAD, DROPPED, UNMATCHED]}}
        - $ref: "#/components/parameters/QProfile"
        - $ref: "#/components/parameters/QSubscription"
        - $ref: "#/components/parameters/QResource"
        - $ref: "#/components/parameters/QApplication"
        - $ref: "#/components/parameters/QEntity"
        - $ref: "#/components/parameters/QUser"
        - $ref: "#/components/parameters/QOrderingKey"
        - $ref: "#/components/parameters/QFrom"
        - $ref: "#/components/parameters/QTo"
        - $ref: "#/components/parameters/QLimit"
        - $ref: "#/components/parameters/QCursor"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The events, without payloads.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventList"}
              example: {events: [{eventId: order-4711, channel: SMS, event: DELIVERY, applicationId: shop, receivedAt: "2026-11-25T10:00:00Z", acceptedAt: "2026-11-25T10:00:00Z", deliveries: [{deliveryId: d-1, profileId: shop-hook, subscriptionIds: [shop-sms], url: "https://hooks.shop.example/1", status: RETRYING, attempts: 2, lastStatusCode: 503, lastOutcome: temporary, nextAttemptAt: "2026-11-25T10:05:00Z"}]}], nextCursor: ARi6}
            text/csv:
              schema: {type: string, format: binary}
            application/x-ndjson:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /search/1/results:
    get:
      operationId: search
      tags: [Events]
      summary: Find events and objects by message id, phone number, id, name or URL
      description: >-
        Events are matched like the search parameter of GET /events/1/events, newest first. Objects are found by parts of their ids, names and URLs, subscriptions also of their resources, keywords and group, best match
        first within each kind; replays and dead letters by their whole id, in the caller's account. The search covers only the kinds that the caller's scopes
        can read, in the caller's account. With admin:accounts it covers all accounts. With admin:events it finds the events of all accounts, and accounts by
        their full id. Objects come from the node's own copy of the configuration, so no quorum is needed.
      parameters:
        - {name: q, in: query, required: true, description: What to search for., example: sms-7301-1, schema: {type: string, minLength: 1, maxLength: 255}}
        - {name: only, in: query, description: Search only objects or only events., schema: {type: string, enum: [objects, events]}}
        - {name: limit, in: query, description: Maximum number of results of each kind., schema: {type: integer, minimum: 1, maximum: 50, default: 10}}
      responses:
        "200":
          description: The search results.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SearchResults"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/events/{eventId}:
    get:
      operationId: getEvent
      tags: [Events]
      summary: Show an event with its deliveries and attempts
      description: >-
        Attempts are stored on two nodes. Nodes that did not respond are listed in unreachableNodes; incomplete says whether anything may be missing.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/EventId"
        - $ref: "#/components/parameters/QAccount"
        - {name: acceptedAt, in: query, schema: {type: string, format: date-time}, description: "Selects one event of a reused id, by its acceptedAt in a list. Without it, one of them is shown with the deliveries of all."}
      responses:
        "200":
          description: The event.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventRecord"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/dead-letters:
    get:
      operationId: listDeadLetters
      tags: [Events]
      summary: List dead letters, newest first
      description: >-
        Dead letters are kept until they are replayed or their retention ends. from and to refer to the time at which a delivery became a dead letter. A page may be short although there are more results. "Accept: text/csv" or "Accept: application/x-ndjson" returns a file, as GET /events/1/events does.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QProfile"
        - $ref: "#/components/parameters/QChannel"
        - $ref: "#/components/parameters/QEvent"
        - $ref: "#/components/parameters/QEventId"
        - $ref: "#/components/parameters/QFrom"
        - $ref: "#/components/parameters/QTo"
        - $ref: "#/components/parameters/QLimit"
        - $ref: "#/components/parameters/QCursor"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The dead letters, without the payloads of their events.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeadLetterList"}
              example: {deadLetters: [{deliveryId: d-1, profileId: shop-hook, subscriptionIds: [shop-sms], acceptedAt: "2026-11-25T10:00:00Z", deadAt: "2026-11-26T10:00:00Z", attempts: 9, failure: {outcome: temporary, statusCode: 503, error: the server returned 503}, event: {eventId: order-4711, channel: SMS, event: DELIVERY, applicationId: shop, receivedAt: "2026-11-25T10:00:00Z"}}]}
            text/csv:
              schema: {type: string, format: binary}
            application/x-ndjson:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/dead-letters/{deliveryId}:
    get:
      operationId: getDeadLetter
      tags: [Events]
      summary: Show a dead letter with its event and payload
      description: >-
        For its attempts see GET /events/1/events/{eventId}.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/DeliveryId"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The dead letter.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeadLetter"}
              example: {deliveryId: d-1, profileId: shop-hook, subscriptionIds: [shop-sms], acceptedAt: "2026-11-25T10:00:00Z", deadAt: "2026-11-26T10:00:00Z", attempts: 9, failure: {outcome: temporary, statusCode: 503, error: the server returned 503}, event: {eventId: order-4711, channel: SMS, event: DELIVERY, applicationId: shop, receivedAt: "2026-11-25T10:00:00Z", payload: {messageId: m-1}}}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/dead-letters/{deliveryId}/replay:
    post:
      operationId: replayDeadLetter
      tags: [Events]
      summary: Replay a dead letter
      description: >-
        Starts a new series of attempts under the same webhook-id. The response is sent when the change is fsynced on a quorum; from then on the delivery is pending and no longer a dead letter.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/DeliveryId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "202":
          description: The delivery is pending again.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeliveryRef"}
              example: {deliveryId: d-1}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/deliveries/{deliveryId}/body:
    get:
      operationId: getSentBody
      tags: [Events]
      summary: Show the body that an attempt sent
      description: >-
        Byte for byte as it was signed: with all events of a batch, in XML, or transformed. It comes from the history of the node that made the attempt. The response is 404 for an attempt that had no body, for one that was made below feature level 3, and if an event of its batch is no longer kept.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/DeliveryId"
        - {name: eventId, in: query, description: "The event of the delivery, if known. It saves a search of the history.", schema: {type: string, maxLength: 255}}
        - {name: attempt, in: query, description: The attempt number; the default is the last attempt., schema: {type: integer, minimum: 1}}
        - {name: webhookId, in: query, description: "With attempt: which of the requests into which a rejected batch was split. The default is the first.", schema: {type: string, maxLength: 255}}
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The body.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SentBody"}
              example: {attempt: 1, webhookId: d-1, body: '{"results":[{"messageId":"m-1"}]}'}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/deliveries/{deliveryId}/resend:
    post:
      operationId: resendDelivery
      tags: [Events]
      summary: Send a pending delivery now, or resend a delivered or dead one
      description: >-
        A pending delivery is sent now, with the rest of its batch and, with KEY or STRICT ordering, after those ahead of it; if that succeeds, the other
        pending deliveries to the endpoint follow. A delivered or dead one joins the end of the queue with a new series of attempts, under the same delivery id.
        A delivered one must still be in the history of a reachable node. The response is 409 if its profile or subscriptions were deleted, or if it is pending
        for a disabled profile.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/DeliveryId"
        - {name: eventId, in: query, description: "The event of the delivery, if known. It saves a search of the history.", schema: {type: string, maxLength: 255}}
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "202":
          description: The delivery is pending and due. The change is fsynced on a quorum.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Resent"}
              example: {deliveryId: d-1, eventId: order-4711, previousStatus: DELIVERED}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/recover:
    post:
      operationId: recoverEvents
      tags: [Events]
      summary: Send a profile the events that it has missed
      description: >-
        Starts a replay job that sends each event that failed, is waiting or was never sent, in all channels of the profile, once. Waiting events are sent
        first, and the others oldest first. Delivered events are never sent again, unless a resend of them has failed, so it is safe to repeat; the same request within two seconds returns the
        same job. The job waits while the profile is paused, and is cancelled if one of its subscriptions is added or changed. It also requires the scope
        events:read and is always recorded in the audit log. A disabled profile returns 409, and so does a cluster that has older nodes.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RecoveryRequest"}
            example: {from: "2026-11-25T10:00:00Z"}
      responses:
        "202":
          description: The job is running.
          headers:
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayJob"}
              example: {replayId: 019ab5c0-0000-7000-8000-000000000001, filter: {profileId: shop-hook, from: "2026-11-25T10:00:00Z", recover: true}, rate: 100, state: RUNNING, createdAt: "2026-11-26T11:00:00Z", createdBy: "key:4711", total: 6, replayed: 0}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/recover/count:
    post:
      operationId: countRecovery
      tags: [Events]
      summary: Count the events that a profile has missed
      description: >-
        Takes the same body as a recovery, and sends nothing. A disabled profile is counted as if it were enabled. Counting stops after 5 seconds; more is then true.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RecoveryRequest"}
            example: {from: "2026-11-25T10:00:00Z"}
      responses:
        "200":
          description: The count.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RecoveryCount"}
              example: {failed: 3, waiting: 1, neverSent: 2, count: 6, unrecoverable: 1, skipped: {erased: 1}, historyFrom: "2026-11-19T11:00:00Z"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/missed:
    get:
      operationId: getMissedEvents
      tags: [Events]
      summary: Count the events that a profile has missed because belfry disabled it
      description: >-
        Counts the dead letters of requests to which the endpoint returned 410, and of the events that were kept while belfry had the profile disabled. A replay
        with the filter of the response sends them.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The events that can be replayed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MissedEvents"}
              example: {deadLetters: 680, filter: {profileId: orders, from: "2026-11-25T10:00:00Z", to: "2026-11-25T14:30:00Z"}, replayUrl: /events/1/replays}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/retry:
    post:
      operationId: retryProfile
      tags: [Events]
      summary: Retry a failing endpoint now
      description: >-
        Sends the next pending request now, regardless of its retry schedule, a Retry-After or an open circuit breaker. If it succeeds, the other pending
        deliveries to the endpoint follow. The response is 409 if the profile is disabled or paused.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/ProfileId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "202":
          description: The retry is scheduled, if any deliveries are pending.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RetryStarted"}
              example: {pending: 141}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/erasures:
    post:
      operationId: startErasure
      tags: [Events]
      summary: Erase one event, the events with a phone number, address or id, or those before a time
      description: >-
        Starts a job that removes payloads, webhook responses and searchable values from the history, dead letters and pending deliveries on every node. Pending
        deliveries are dropped. Event ids, times and outcomes stay, and the ids still deduplicate. It covers the account's events that were accepted before the
        request, and cannot be cancelled or undone. An account can have 1000 running erasures. Returns 409 while a node runs an earlier version.
      x-scope: events:erase
      parameters:
        - {name: dryRun, in: query, description: "If true, counts the events without erasing them.", schema: {type: boolean, default: false}}
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ErasureRequest"}
            examples:
              person: {summary: The events that contain a phone number, value: {search: "+385911234567"}}
              id: {summary: The events that contain a customer's id, value: {value: cus_Q81xT1}}
              many: {summary: Several people at once, value: {searches: ["+385911234567", jane@example.com], values: [cus_Q81xT1]}}
              event: {summary: One event, value: {eventId: order-4711}}
              old: {summary: All events before a time, value: {before: "2026-01-01T00:00:00Z"}}
      responses:
        "200":
          description: The result of a dry run. Nothing was erased.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ErasurePreview"}
              example: {events: 14, before: "2026-11-26T11:00:00Z"}
        "202":
          description: The job is running. It is fsynced on a quorum.
          headers:
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Erasure"}
              example: {erasureId: 019ab5c0-0000-7000-8000-00000000000e, state: RUNNING, kind: SEARCH, before: "2026-11-26T11:00:00Z", events: 0, waitingFor: [n1, n2, n3], createdAt: "2026-11-26T11:00:00Z", createdBy: "key:4711"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    get:
      operationId: listErasures
      tags: [Events]
      summary: List erasures, newest first
      description: The newest 2000 of an account are kept. The erasures of deleted accounts are in the list of the account default.
      x-scope: events:erase
      parameters:
        - $ref: "#/components/parameters/OwnPage"
        - $ref: "#/components/parameters/OwnSize"
        - $ref: "#/components/parameters/Cursor"
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: One page of erasures.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ErasurePage"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/erasures/{erasureId}:
    get:
      operationId: getErasure
      tags: [Events]
      summary: Show an erasure and its progress
      x-scope: events:erase
      parameters:
        - {name: erasureId, in: path, required: true, description: Id of the erasure., example: 019ab5c0-0000-7000-8000-00000000000e, schema: {type: string, minLength: 1, maxLength: 255}}
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The erasure.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Erasure"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/replays:
    post:
      operationId: startReplay
      tags: [Events]
      summary: Replay deliveries, or catch a subscription up
      description: >-
        Starts a cluster-wide job that replays the matching dead letters, or the deliveries that filter.status selects, oldest first and at no more than rate
        deliveries per second. Pending deliveries are sent now; the others are resent. Deliveries added while the job runs are not included. Any node shows its
        progress, and it survives node failures. An account can run up to 10 jobs at a time. Without a filter, "all": true is required. A profile that does not
        exist and has no dead letters is rejected. If the caller belongs to another account, the replay is recorded in this account's audit log.


        With filter.subscriptionId, filter.channel and filter.from, the job is a catch-up. It sends the kept events that the subscription matches now,
        including unmatched ones, as new deliveries in order of acceptance. It leaves out events that have a delivered, pending or dead delivery to the
        profile, events with their own webhook URL or with notify set to false, and events whose payload is gone, which skipped counts. Where the
        history cannot tell what was sent, its count has mayRepeat. It is cancelled if the subscription is changed or deleted. A catch-up also requires the scope events:read and is always recorded in the audit log. A disabled profile returns 409.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ReplayRequest"}
            examples:
              profile: {summary: Everything that a profile missed within an hour, value: {filter: {profileId: shop-hook, from: "2026-11-25T10:00:00Z", to: "2026-11-25T11:00:00Z"}, rate: 50}}
              all: {summary: All dead letters of the account, value: {all: true}}
              catchUp: {summary: Catch a subscription up, value: {filter: {channel: SMS, subscriptionId: shop-sms, from: "2026-11-25T10:00:00Z"}}}
      responses:
        "202":
          description: The job is running.
          headers:
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayJob"}
              example: {replayId: 019ab5c0-0000-7000-8000-000000000001, filter: {profileId: shop-hook}, rate: 50, state: RUNNING, createdAt: "2026-11-26T11:00:00Z", createdBy: "key:4711", total: 1200, replayed: 300}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
    get:
      operationId: listReplays
      tags: [Events]
      summary: List the account's replays, newest first
      description: >-
        The last 100 replays are kept.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The jobs.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayList"}
              example: {replays: [{replayId: 019ab5c0-0000-7000-8000-000000000001, filter: {profileId: shop-hook}, rate: 50, state: RUNNING, createdAt: "2026-11-26T11:00:00Z", createdBy: "key:4711", total: 1200, replayed: 300}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/replays/count:
    post:
      operationId: countReplay
      tags: [Events]
      summary: Count what a replay or catch-up would send
      description: >-
        Takes the same body as starting a replay, and sends nothing. Counting stops after 5 seconds or 100,000 dead letters; more is then true.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ReplayRequest"}
            example: {filter: {channel: SMS, subscriptionId: shop-sms, from: "2026-11-25T10:00:00Z"}}
      responses:
        "200":
          description: The count.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayCount"}
              example: {count: 1200, alreadySent: 35, historyFrom: "2026-11-19T11:00:00Z"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/replays/{replayId}:
    get:
      operationId: getReplay
      tags: [Events]
      summary: Show a replay with its progress
      description: >-
        total is the number of dead letters that matched when the job was created.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/ReplayId"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayJob"}
              example: {replayId: 019ab5c0-0000-7000-8000-000000000001, filter: {profileId: shop-hook}, rate: 50, state: RUNNING, createdAt: "2026-11-26T11:00:00Z", createdBy: "key:4711", total: 1200, replayed: 300}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/replays/{replayId}/cancel:
    post:
      operationId: cancelReplay
      tags: [Events]
      summary: Cancel a replay
      description: >-
        Deliveries that were already replayed are not recalled. A job that has ended is returned unchanged.
      x-scope: events:resend
      parameters:
        - $ref: "#/components/parameters/ReplayId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: false
        content:
          application/json:
            schema: {type: object, additionalProperties: false}
      responses:
        "200":
          description: The job.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReplayJob"}
              example: {replayId: 019ab5c0-0000-7000-8000-000000000001, filter: {profileId: shop-hook}, rate: 50, state: CANCELLED, createdAt: "2026-11-26T11:00:00Z", finishedAt: "2026-11-26T11:00:09Z", createdBy: "key:4711", total: 1200, replayed: 300}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/tail:
    get:
      operationId: tailEvents
      tags: [Events]
      summary: Watch events and attempts as they happen
      description: >-
        A stream of server-sent events. accepted and attempt carry a TailEntry. dropped, with {"dropped":n}, counts the entries skipped since the last batch because the client read too slowly. nodes, with {"unreachableNodes":[…]}, is sent when the set of nodes whose entries are missing changes. After 15 s without entries a comment is sent. The stream ends when the client does not read for 10 s, shortly after the credentials become invalid, and when the node is drained; reconnect then. A node allows 16 open streams per account and 256 in total.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QKind"
        - $ref: "#/components/parameters/QChannel"
        - $ref: "#/components/parameters/QEvent"
        - $ref: "#/components/parameters/QStatus"
        - $ref: "#/components/parameters/QProfile"
        - $ref: "#/components/parameters/QSubscription"
        - $ref: "#/components/parameters/QResource"
        - $ref: "#/components/parameters/QApplication"
        - $ref: "#/components/parameters/QEntity"
        - $ref: "#/components/parameters/QUser"
        - $ref: "#/components/parameters/QOrderingKey"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The stream.
          content:
            text/event-stream:
              schema: {type: string, format: binary}
              example: "event: accepted\ndata: {\"kind\":\"accepted\",\"at\":\"2026-11-25T10:00:00Z\",\"nodeId\":\"n1\",\"eventId\":\"order-4711\",\"channel\":\"SMS\",\"event\":\"DELIVERY\",\"deliveries\":1}\n\n"
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/match:
    post:
      operationId: matchEvent
      tags: [Events]
      summary: Preview the subscriptions that match an event
      description: >-
        Nothing is published. Up to 500 of the channel's other subscriptions are listed with the reason why they do not match; more is true if there are others.
        With the scope admin:events, ?accountId= or the event can specify another account.
      x-scope: events:read
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/MatchRequest"}
            example: {channel: SMS, event: DELIVERY, applicationId: shop}
      responses:
        "200":
          description: The deliveries that the event would create.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MatchReport"}
              example: {matched: [{subscriptionId: shop-sms, profileId: shop-hook}], unmatched: [{subscriptionId: bank-sms, profileId: bank-hook, reasons: ['criteria: expected applicationId "bank"; got applicationId "shop"']}], more: false}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/evaluate:
    post:
      operationId: evaluateExpressions
      tags: [Events]
      summary: Try a filter or a transform on recent events
      description: >-
        Evaluates the expressions for the 20 newest events that match the other fields. If the given channel has no events, a sample event is used. Nothing is
        stored or sent.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/EvaluateRequest"}
            example: {channel: SMS, filter: 'payload.status.groupName == "REJECTED"'}
      responses:
        "200":
          description: The result for each event, newest first.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Evaluations"}
              example: {results: [{eventId: report-1, channel: SMS, event: DELIVERY, passes: false, reason: 'is false; payload.status.groupName is "DELIVERED"'}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/test:
    post:
      operationId: testProfile
      tags: [Events]
      summary: Send a test event to a profile now
      description: >-
        Makes one attempt with the settings of the profile, regardless of its queue, window and rate limit, and returns the result, success or failure. The attempt ends after 45 seconds at most. An account can send 60 test events a minute through each node.
      x-scope: events:test
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TestRequest"}
            example: {channel: SMS, event: DELIVERY}
      responses:
        "200":
          description: The result of the test.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TestReport"}
              example: {attempt: {attempt: 1, at: "2026-11-25T10:00:00Z", durationMs: 31, timing: {dnsMs: 1.2, connectMs: 8.5, tlsMs: 14.1, firstByteMs: 6.9, reused: false}, statusCode: 204, outcome: ok, nodeId: n1}, url: "https://hooks.shop.example/1", payload: {results: []}}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/poll:
    get:
      operationId: pollEvents
      tags: [Events]
      summary: Get the next events of a pull profile
      description: >-
        Returns unconfirmed events in the order in which they were accepted or replayed, and waits if there are none. Events are returned again until they are
        confirmed or exceed the maximum age of the profile, and two pollers see the same ones. You can poll any node. Returns 409 if the profile or its account
        is disabled, or its delivery is not PULL. An account can have 256 polls open on each node.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - {name: after, in: query, description: "The cursor of an earlier poll, to continue without confirming. Without it the page begins with the oldest unconfirmed event.", schema: {type: string}}
        - {name: limit, in: query, description: "Maximum number of events to return. A page also ends once it has 1 MiB of payloads.", schema: {type: integer, minimum: 1, maximum: 1000, default: 100}}
        - {name: wait, in: query, description: "Seconds to wait for the first event.", schema: {type: integer, minimum: 0, maximum: 30, default: 25}}
        - {name: signed, in: query, description: "Adds to each event the signed request that a webhook would get.", schema: {type: boolean, default: false}}
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The events; empty if the wait timed out.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PollPage"}
              example: {events: [{deliveryId: 019ab9f2-7c1e-7d30-8a55-3f0c2d1e9b47, subscriptionIds: [shop-sms], acceptedAt: "2026-11-25T10:00:00Z", eventId: order-17, channel: SMS, event: DELIVERY, payload: {messageId: m-17}}], cursor: AAAAAAAAAAACGNQBq3x0kAB2m0c1Xh8pT4uWkfE}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/confirm:
    post:
      operationId: confirmEvents
      tags: [Events]
      summary: Confirm polled events
      description: >-
        Marks the events of the page that had this cursor, and of the pages before it, as delivered. Events that were accepted or replayed since are not affected. It is safe to repeat, on any node.
      x-scope: events:confirm
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - $ref: "#/components/parameters/QAccount"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ConfirmRequest"}
            example: {cursor: AAAAAAAAAAACGNQBq3x0kAB2m0c1Xh8pT4uWkfE}
      responses:
        "200":
          description: The events are confirmed and will not be returned again.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Confirmation"}
              example: {confirmed: 1}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/signing-secret:
    get:
      operationId: getSigningSecret
      tags: [Profiles]
      summary: Show the signing secret of a profile
      description: >-
        This secret signs every delivery of the profile in webhook-signature and in the header of its scheme. If the profile has HMAC authentication settings
        and no signing field, their secretKey signs instead, and inUse is false. Each request is recorded in the audit log before the response is sent.
      x-scope: signing:reveal
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
        - $ref: "#/components/parameters/Consistency"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The secret.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningSecret"}
              example: {secretKey: whsec_a418S1VyFR5IBsmXAKdQuXmMpUVOiKE1dd4iCz6xWTqh, inUse: true}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/profiles/{profileId}/signing-secret/rotate:
    post:
      operationId: rotateSigningSecret
      tags: [Profiles]
      summary: Rotate the signing secret of a profile
      description: >-
        Until previousSecretKeyValidUntil, webhook-signature contains one signature for each of the two secrets. During that time, another rotation with an
        overlap is rejected with 409. With the scope admin:accounts, ?accountId= selects another account.
      x-scope: subscriptions:manage
      parameters:
        - $ref: "#/components/parameters/TestProfileId"
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SigningSecretRotation"}
            examples:
              overlap:
                summary: Both secrets sign for a day
                value: {}
              leaked:
                summary: The old secret has leaked
                value: {previousSecretKeyValidUntil: null}
      responses:
        "200":
          description: The secret was rotated. Use GET to read the new one.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningSecretRotated"}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "409": {$ref: "#/components/responses/Problem409"}
        "413": {$ref: "#/components/responses/Problem413"}
        "415": {$ref: "#/components/responses/Problem415"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/stats:
    get:
      operationId: showStats
      tags: [Events]
      summary: Show delivery statistics for up to 30 days
      description: >-
        By profile; deliveries to a URL given with the event count as profile "". Percentiles are accurate to within 10 %. profileId, search, sort, page and size select and order the profiles; total covers all of them. Without size, all matching profiles are returned. With allAccounts, accounts takes the place of profiles, and search also matches account names. The figures may be incomplete if unreachableNodes or incompleteBefore is present.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QWindow"
        - $ref: "#/components/parameters/QAllStats"
        - {name: profileId, in: query, description: Only this profile., schema: {$ref: "#/components/schemas/Id"}}
        - {name: search, in: query, description: Part of the profile id; not case-sensitive., schema: {type: string, maxLength: 255}}
        - {name: sort, in: query, description: "By id, or highest first: failed attempts (ties are sorted by backlog), pending deliveries, delivered, 99th percentile of the latency.", schema: {type: string, enum: [name, failing, backlog, delivered, latency], default: name}}
        - {name: page, in: query, description: "Page number, starting at 0; requires size.", schema: {type: integer, format: int32, minimum: 0, default: 0}}
        - {name: size, in: query, description: Page size; all profiles if omitted., schema: {type: integer, format: int32, minimum: 1, maximum: 100}}
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The statistics.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Stats"}
              example: {from: "2026-11-25T09:55:00Z", to: "2026-11-25T10:00:00Z", total: {profileId: "", attempts: 10, outcomes: {ok: 9, temporary: 1}, delivered: 9, retried: 1, dead: 0, dropped: 0, ratePerSecond: 0.03, successRate: 0.9, latencyMs: {p50: 21, p90: 40, p99: 95}, backlog: 1, oldestPendingAt: "2026-11-25T09:59:00Z"}, profiles: [{profileId: shop-hook, attempts: 10, outcomes: {ok: 9, temporary: 1}, delivered: 9, retried: 1, dead: 0, dropped: 0, ratePerSecond: 0.03, successRate: 0.9, latencyMs: {p50: 21, p90: 40, p99: 95}, backlog: 1, oldestPendingAt: "2026-11-25T09:59:00Z"}], profilesFound: 1, profilesTotal: 1}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/stats/series:
    get:
      operationId: showSeries
      tags: [Events]
      summary: Show delivery statistics over time
      description: >-
        For the account, one profile or all accounts. There is a point for each minute up to a window of 1h, for each hour up to 24h, and for each day (UTC) beyond that.
      x-scope: events:read
      parameters:
        - $ref: "#/components/parameters/QSeriesWindow"
        - $ref: "#/components/parameters/QAllStats"
        - $ref: "#/components/parameters/QProfile"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The statistics, oldest point first; the last one is still in progress.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Series"}
              example: {from: "2026-11-25T09:59:00Z", to: "2026-11-25T10:00:10Z", stepSeconds: 60, points: [{at: "2026-11-25T09:59:00Z", accepted: 12, attempts: 10, failed: 1, delivered: 9, retried: 1, dead: 0, latencyMs: {p50: 21, p90: 40, p99: 95}}, {at: "2026-11-25T10:00:00Z", accepted: 0, attempts: 0, failed: 0, delivered: 0, retried: 0, dead: 0}]}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/stats/usage:
    get:
      operationId: exportUsage
      tags: [Events]
      summary: Download usage by account and day
      description: >-
        A CSV file, or with "Accept: application/x-ndjson" one JSON object per line. It has a row for each account and day (UTC) with usage, ordered by account.
        The columns are date, accountId, accountName, accountDeleted, accepted, attempts, failed, delivered, retried, dead, dropped and systemEvents, which are among accepted. Usage is kept for 62 days
        and includes deleted profiles. A deleted account's rows are returned only with allAccounts, apart from those of a later account with the same id. If usage may be
        missing, the last line begins with "# incomplete:", or in NDJSON is an object with the member incomplete.
      x-scope: events:read
      parameters:
        - {name: from, in: query, description: "The first day; at most 62 days ago. Default: 30 days ago.", schema: {type: string, format: date}}
        - {name: to, in: query, description: "The last day, included. Default: today.", schema: {type: string, format: date}}
        - $ref: "#/components/parameters/QAllStats"
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The file.
          content:
            text/csv:
              schema: {type: string, format: binary}
            application/x-ndjson:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/health:
    get:
      operationId: getEventHealth
      tags: [Events]
      summary: List failing webhooks, backlogs and rejected events
      description: >-
        What needs attention in one account or in all, worst first. Works without a quorum. Data from other nodes appears after a few seconds.
      x-scope: events:read
      parameters:
        - {name: allAccounts, in: query, description: "Include all accounts. Requires admin:events.", schema: {type: boolean, default: false}}
        - {name: limit, in: query, description: Maximum number of entries in each list., schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: What needs attention.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventHealth"}
              example: {at: "2026-11-25T15:30:00Z", failing: 1, degraded: 0, pending: 141, webhooks: [{accountId: acme, accountName: Acme Ltd, profileId: orders, trouble: FAILING, pending: 141, dead: 0, waitingSince: "2026-11-25T14:00:03Z", channel: SMS, event: DELIVERY}], refusals: [], truncated: false, unreachableNodes: []}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /events/1/destinations:
    get:
      operationId: listDestinations
      tags: [Events]
      summary: Show the delivery state of profiles
      description: >-
        Circuit breaker, window, rate limit and Retry-After, from the node that delivers to the profile. This state is kept in memory only and is reset when
        another node takes over. Profiles with no pending deliveries and no such state are omitted.
      x-scope: events:read
      parameters:
        - {name: profileId, in: query, required: true, description: "A profile; repeat the parameter for more, up to 100 times.", style: form, explode: true, example: [shop-hook], schema: {type: array, minItems: 1, maxItems: 100, items: {type: string, minLength: 1, maxLength: 255}}}
        - $ref: "#/components/parameters/QAccount"
      responses:
        "200":
          description: The delivery state of the profiles.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DestinationStates"}
              example: {destinations: [{profileId: orders, nodeId: n2, partition: 17, breaker: open, breakerUntil: "2026-11-25T10:00:05Z", failedInRow: 9, unansweredInRow: 5, gone: false, disabled: false, window: 1, windowSize: 20, inFlight: 0, queued: 0, rateLimit: 50, throttled: false, blocked: {reason: circuit-open, since: "2026-11-25T09:55:00Z", until: "2026-11-25T10:00:05Z"}}], unreachableNodes: []}
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "429": {$ref: "#/components/responses/Problem429"}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /livez:
    get:
      operationId: livez
      tags: [Node]
      summary: Check whether the node is alive
      description: A node that is slow, shutting down or without a quorum is alive.
      security: []
      responses:
        "200":
          description: The node is alive.
          content:
            text/plain:
              schema: {type: string, format: binary}
        "503":
          description: A part of the node hangs; only a restart helps.
          content:
            text/plain:
              schema: {type: string, format: binary}
        "500": {$ref: "#/components/responses/Problem500"}
  /readyz:
    get:
      operationId: readyz
      tags: [Node]
      summary: Check whether the node is ready for requests
      description: >-
        With ?verbose every check is listed by name, as JSON if Accept asks for it. Warnings, such as a disk that is nearly full, do not affect readiness.
      security: []
      parameters:
        - $ref: "#/components/parameters/Verbose"
        - {name: balancer, in: query, allowEmptyValue: true, description: "For load balancers: also fail while this node's disk is nearly full and another ready node has room.", schema: {type: string}}
      responses:
        "200":
          description: The node is ready.
          content:
            text/plain:
              schema: {type: string, format: binary}
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "503":
          description: The node is not ready; the failed checks say why.
          content:
            text/plain:
              schema: {type: string, format: binary}
            application/json:
              schema: {$ref: "#/components/schemas/Readiness"}
        "500": {$ref: "#/components/responses/Problem500"}
  /metrics:
    get:
      operationId: metrics
      tags: [Node]
      summary: Metrics in the Prometheus text format
      description: "`--metrics` determines who may read them. With `key`, credentials with the scope `admin:cluster` are required."
      security: []
      responses:
        "400": {$ref: "#/components/responses/Problem400"}
        "401": {$ref: "#/components/responses/Problem401"}
        "403": {$ref: "#/components/responses/Problem403"}
        "404": {$ref: "#/components/responses/Problem404"}
        "429": {$ref: "#/components/responses/Problem429"}
        "200":
          description: The metrics.
          content:
            text/plain:
              schema: {type: string, format: binary}
            application/openmetrics-text:
              schema: {type: string}
        "500": {$ref: "#/components/responses/Problem500"}
        "503": {$ref: "#/components/responses/Problem503"}
  /:
    get:
      operationId: home
      tags: [Node]
      summary: Start page with links
      security: []
      responses:
        "200":
          description: The page.
          content:
            text/html:
              schema: {type: string, format: binary}
        "500": {$ref: "#/components/responses/Problem500"}
  /docs:
    get:
      operationId: docs
      tags: [Node]
      summary: This document as an HTML page
      security: []
      responses:
        "200":
          description: The page.
          content:
            text/html:
              schema: {type: string, format: binary}
        "500": {$ref: "#/components/responses/Problem500"}
  # End of own surfaces: paths.
  /configuration.schema.json:
    get:
      operationId: getConfigurationSchema
      tags: [Node]
      summary: The JSON schema of configuration files
      description: >-
        For editors that check the files of belfry apply.
      security: []
      responses:
        "200":
          description: The schema.
          content:
            application/schema+json:
              schema: {type: string, format: binary}
        "500": {$ref: "#/components/responses/Problem500"}
  /openapi.yaml:
    get:
      operationId: getDocument
      tags: [Node]
      summary: This document as YAML
      security: []
      responses:
        "200":
          description: The OpenAPI document of this node.
          content:
            application/yaml:
              schema: {type: string, format: binary}
        "500": {$ref: "#/components/responses/Problem500"}
components:
  securitySchemes:
    APIKeyHeader: {type: apiKey, in: header, name: Authorization, description: "The word App or Bearer, a space and an API key."}
    Basic: {type: http, scheme: basic, description: User name and password.}
    IBSSOTokenHeader: {type: apiKey, in: header, name: Authorization, description: "The word IBSSO, a space and a token from POST /auth/1/session."}
    OAuth2:
      type: oauth2
      description: The word Bearer, a space and a token from POST /auth/1/oauth2/token.
      flows:
        clientCredentials:
          tokenUrl: /auth/1/oauth2/token
          scopes:
            "subscriptions:manage": "View and change subscriptions, profiles, authentication settings and certificates, rotate profile signing secrets, and confirm polled events. A holder can learn stored credentials that are not restricted to hosts by sending them to their own webhook."
            "subscriptions:read": "View subscriptions, profiles, authentication settings and certificates, with secrets masked."
            "security:reveal": "Reveal signing secrets and, together with subscriptions:read, the secrets of authentication settings."
            "signing:reveal": "Reveal profile and account signing secrets, but not the secrets of authentication settings."
            "events:write": "Post events and test events, confirm polled events, resend deliveries and dead letters, start and cancel replays."
            "events:read": "View events with their payloads, including the live tail and polls. View deliveries, webhook responses, dead letters, replays, statistics and the health of destinations, and preview matches."
            "events:test": "Send test events to profiles and view the webhook responses."
            "events:confirm": "Confirm polled events so that they are not delivered again."
            "events:resend": "Resend deliveries and dead letters, start and cancel replays, without posting events."
            "events:erase": "Erase the payloads of events permanently, which drops their pending deliveries, and view erasures."
            "accounts:manage": "View and change the account's API keys and users, create and revoke its portal links, and rotate its signing secret."
            "audit:read": "View the account's audit log."
            "admin:accounts": "View and change all accounts with their quotas, API keys, users, portal links and audit logs, rotate their signing secrets, change the catalogue, and create join tokens. Can grant any scope, so it amounts to full access. Includes admin:customers, admin:events and events:erase."
            "admin:customers": "Create customer accounts, and create and revoke their portal links, with at most a link's default scopes. Gives no link into the account default or the holder's own. A holder can open these links, and so reaches every customer's events, signing secrets and stored credentials that are not restricted to hosts."
            "admin:events": "Post, view, test, resend and erase the events of any account, in combination with events:write, events:read, events:test, events:resend and events:erase."
            "admin:cluster": "View and manage the cluster: nodes, partitions, event groups, health, digests, drains, the leader, master keys, the certificate authority of the nodes and existing join tokens. Read node metrics and download configuration backups of all accounts. With events:read and admin:accounts, backups can include events."
  headers:
    Location: {required: true, description: The path of the new object., schema: {type: string}}
    Warning: {description: "belfry extension: a setting that is valid but probably unintended. After 10 warnings or 2,500 bytes, a last one says that there are more. Returned for a subscription that can never win, a keyword that can never match, an archived event type, a paused or disabled profile, a certificate that expires within 30 days, pending deliveries that a deletion drops, and a responseRegex that accepts 408, 429 or a 5xx. Also returned for a profile whose client certificate cannot work, see clientCertificateProblem. A new certificate has one for each reason why servers will reject it, and one for certificates of the file that are not sent.", schema: {type: string}}
    IgnoredMembers: {description: "Unknown fields of the request body, separated by commas; at most 20.", schema: {type: string}}
    RemovedMembers: {description: "Those of filter, keywords, subscriptionGroupId and allAccounts that the request removed from a subscription by omitting them. The audit log contains the values.", schema: {type: string}}
    IgnoredEvents: {description: "Events in the request that the channel does not have, separated by commas; at most 20, then three dots.", schema: {type: string}}
    Staleness: {description: "Upper bound of the response's staleness in milliseconds: everything that was acknowledged anywhere longer than this before the request is included. \"unknown\" means that there is no bound, because this node has not caught up with a leader since it started. Set with consistency=stale and on operations that always use the node's local state.", schema: {type: string, pattern: "^(unknown|[0-9]+)$"}, example: "240"}
    ETag: {required: true, description: "The version of the object. Send it in If-Match to detect concurrent changes.", schema: {type: string}, example: '"k7Qx0m3oVbT5dZ1a"'}
    ChangesETag: {required: true, description: "Identifies these changes. With If-Match, a configuration is applied only if the same changes would be made.", schema: {type: string}, example: '"k7Qx0m3oVbT5dZ1a"'}
    RetryAfter: {required: true, description: Seconds to wait before the next request., schema: {type: integer, minimum: 1}}
    ErrorCode: {required: true, description: "A stable error code, more specific than messageId.", schema: {$ref: "#/components/schemas/ErrorCode"}}
  parameters:
    # Config API: parameters.
    Channel: {name: channel, in: path, required: true, description: The channel., example: SMS, schema: {$ref: "#/components/schemas/Channel"}}
    SubscriptionId: {name: subscriptionId, in: path, required: true, description: Id of the subscription., example: shop-sms, schema: {type: string}}
    ProfileId: {name: profileId, in: path, required: true, description: Id of the profile., example: shop-hook, schema: {type: string}}
    AuthId: {name: authId, in: path, required: true, description: Id of the authentication settings., example: shop-hmac, schema: {type: string}}
    CertificateId: {name: certificateId, in: path, required: true, description: Id of the certificate., example: shop-client-2027, schema: {type: string, minLength: 1, maxLength: 255}}
    FilterApplication: {name: applicationId, in: query, style: form, explode: true, description: Application that a criterion must name; repeat for several., schema: {$ref: "#/components/schemas/FilterValues"}}
    FilterEntity: {name: entityId, in: query, style: form, explode: true, description: Entity that a criterion must name; repeat for several., schema: {$ref: "#/components/schemas/FilterValues"}}
    FilterCallsConfiguration: {name: callsConfigurationId, in: query, style: form, explode: true, description: Calls configuration that a criterion must name; repeat for several., schema: {type: array, maxItems: 255, items: {type: string, minLength: 1, maxLength: 128}}}
    FilterResource: {name: resource, in: query, style: form, explode: true, description: Resource that the subscription must name; repeat for several., schema: {$ref: "#/components/schemas/FilterValues"}}
    FilterUser: {name: user, in: query, style: form, explode: true, description: User that the subscription must name; repeat for several., schema: {$ref: "#/components/schemas/FilterValues"}}
    FilterKeyword: {name: keyword, in: query, style: form, explode: true, description: "belfry extension: a keyword that the subscription must have; repeat for several. As in routing, case and surrounding punctuation are ignored.", schema: {type: array, maxItems: 255, items: {type: string, minLength: 1, maxLength: 50}}}
    FilterGroup: {name: subscriptionGroupId, in: query, description: "belfry extension: the group that the subscription names. Case-sensitive.", schema: {type: string, minLength: 1, maxLength: 255}}
    Search: {name: search, in: query, description: Part of an id; not case-sensitive., schema: {type: string, maxLength: 255}}
    SearchSubscriptions: {name: search, in: query, description: "belfry extension: part of the id, the name, the group, a keyword, or the profile's id or URL; in the list of all channels also of the channel's name. Not case-sensitive.", schema: {type: string, maxLength: 255}}
    FilterProfile: {name: profileId, in: query, description: "belfry extension: the profile that the subscription uses.", schema: {$ref: "#/components/schemas/Id"}}
    FilterEvent: {name: event, in: query, description: "belfry extension: an event that the subscription includes, by name, by a pattern or because it includes all events of the channel. On your own channels, it can be a pattern.", schema: {type: string, minLength: 1, maxLength: 255}}
    SearchProfiles: {name: search, in: query, description: "belfry extension: part of the id, the description, the URL, or the id of the authentication settings or certificate. Not case-sensitive.", schema: {type: string, maxLength: 255}}
    FilterAuth: {name: authId, in: query, description: "belfry extension: the authentication settings that the profile uses.", schema: {$ref: "#/components/schemas/Id"}}
    FilterCertificate: {name: clientCertificateId, in: query, description: "belfry extension: the certificate that the profile uses.", schema: {$ref: "#/components/schemas/Id"}}
    SearchSecurity: {name: search, in: query, description: "belfry extension: part of the id or the type. Not case-sensitive.", schema: {type: string, maxLength: 255}}
    FilterUnused: {name: unused, in: query, description: "belfry extension: true lists only settings that no profile uses.", schema: {type: boolean, default: false}}
    FilterInUse: {name: inUse, in: query, description: "belfry extension: true lists only certificates that a profile uses.", schema: {type: boolean, default: false}}
    FilterExpiresBefore: {name: expiresBefore, in: query, description: "belfry extension: only certificates that expire before this time, including those that have already expired.", schema: {type: string, format: date-time}}
    SortSubscriptions: {name: sortBy, in: query, description: "belfry extension. Sorts the whole list, up to 200,000 objects; cannot be combined with cursor. NAME uses the id if an object has no name. HEALTH (failing, disabled, idle, healthy) and LAST_DELIVERY are those of the profile, as reported by the reachable nodes, and require the scope events:read.", schema: {type: string, enum: [NAME, CREATED, CHANNEL, URL, HEALTH, LAST_DELIVERY]}}
    SortProfiles: {name: sortBy, in: query, description: "belfry extension. Sorts the whole list, up to 200,000 objects; cannot be combined with cursor. NAME uses the id if an object has no name. HEALTH (failing, disabled, idle, healthy) and LAST_DELIVERY are those of the profile, as reported by the reachable nodes, and require the scope events:read.", schema: {type: string, enum: [NAME, CREATED, URL, HEALTH, LAST_DELIVERY]}}
    SortSecurity: {name: sortBy, in: query, description: "belfry extension. Sorts the whole list, up to 200,000 objects; cannot be combined with cursor. NAME uses the id if an object has no name.", schema: {type: string, enum: [NAME, CREATED, TYPE]}}
    SortNamed: {name: sortBy, in: query, description: "Sorts the whole list, up to 200,000 objects; cannot be combined with cursor. NAME uses the id if an object has no name.", schema: {type: string, enum: [NAME, CREATED]}}
    SortDirection: {name: direction, in: query, description: "belfry extension: the direction of sortBy, ASC by default. Equal objects are listed newest first.", schema: {type: string, enum: [ASC, DESC]}}
    SortBy: {name: sortBy, in: query, description: Field to sort by., schema: {type: string, enum: [CERTIFICATE_ID]}}
    Direction: {name: direction, in: query, description: "Sort direction, by id; ASC if only sortBy is given.", schema: {type: string, enum: [ASC, DESC]}}
    Reveal: {name: reveal, in: query, description: true shows secrets in clear text., schema: {type: boolean, default: false}}
    # End of config API: parameters.
    # Own surfaces: parameters.
    OwnPage: {name: page, in: query, description: "Page number, starting at 0.", schema: {type: integer, format: int32, minimum: 0, default: 0}}
    OwnSize: {name: size, in: query, description: Page size., schema: {type: integer, format: int32, minimum: 1, maximum: 100, default: 20}}
    Cursor: {name: cursor, in: query, allowEmptyValue: true, description: "Pages through a changing list, newest first. Send an empty value for the first page, then paging.nextCursor of the previous one. Cannot be combined with page.", schema: {type: string, maxLength: 128}}
    DryRun: {name: dryRun, in: query, description: "If true, returns the changes without making them.", schema: {type: boolean, default: false}}
    IfMatch: {name: If-Match, in: header, description: "belfry extension: the ETag of the version that you are changing. If the object was changed since, the request is rejected with 412 and changes nothing. Several ETags are separated by commas, at most 16.", schema: {type: string}}
    Consistency: {name: consistency, in: query, description: "stale reads this node's local copy, whose maximum age is in Belfry-Staleness-Ms. The default includes every acknowledged write.", schema: {type: string, enum: [linearizable, stale]}}
    AccountId: {name: accountId, in: path, required: true, description: The account., example: acme, schema: {type: string, minLength: 1, maxLength: 255}}
    KeyId: {name: keyId, in: path, required: true, description: Id of the key., example: 019ab5c0-0000-7000-8000-000000000002, schema: {type: string, minLength: 1, maxLength: 255}}
    Username: {name: username, in: path, required: true, description: Name of the user., example: ana@example.com, schema: {type: string, minLength: 1, maxLength: 255}}
    NodeId: {name: nodeId, in: path, required: true, description: Id of the node., example: n1, schema: {type: string, minLength: 1, maxLength: 255}}
    EventId: {name: eventId, in: path, required: true, description: "Id of the event, percent-encoded.", example: order-4711, schema: {type: string, minLength: 1, maxLength: 255}}
    Verbose: {name: verbose, in: query, allowEmptyValue: true, description: List every check., schema: {type: string}}
    DeliveryId: {name: deliveryId, in: path, required: true, description: Id of the delivery., example: 019ab5c0-0000-7000-8000-000000000003, schema: {type: string, minLength: 1, maxLength: 255}}
    ReplayId: {name: replayId, in: path, required: true, description: Id of the replay., example: 019ab5c0-0000-7000-8000-000000000001, schema: {type: string, minLength: 1, maxLength: 255}}
    TestProfileId: {name: profileId, in: path, required: true, description: Id of the profile., example: shop-hook, schema: {type: string, minLength: 1, maxLength: 255}}
    QChannel: {name: channel, in: query, description: "The channel of the event.", schema: {$ref: "#/components/schemas/Channel"}}
    QEvent: {name: event, in: query, description: "Name of the event. Until the platform declares a channel, it must be a built-in event, and of the channel if one is given.", schema: {type: string, minLength: 1, maxLength: 255}}
    QAccount: {name: accountId, in: query, description: "The account to act on. An account other than the caller's requires the scope admin:events, and admin:accounts for signing secrets; the default is the account of the credentials.", schema: {type: string, minLength: 1, maxLength: 255}}
    QEventId: {name: eventId, in: query, description: "Id of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QResource: {name: resource, in: query, description: "The resource of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QApplication: {name: applicationId, in: query, description: "The application of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QEntity: {name: entityId, in: query, description: "The entity of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QUser: {name: user, in: query, description: "The user of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QOrderingKey: {name: orderingKey, in: query, description: "The ordering key of the event.", schema: {type: string, minLength: 1, maxLength: 255}}
    QStatus: {name: status, in: query, description: Status of the delivery., schema: {$ref: "#/components/schemas/DeliveryStatus"}}
    QProfile: {name: profileId, in: query, description: The profile that receives the delivery., schema: {type: string, minLength: 1, maxLength: 255}}
    QSubscription: {name: subscriptionId, in: query, description: A subscription that the event matched., schema: {type: string, minLength: 1, maxLength: 255}}
    QKind: {name: kind, in: query, description: Only entries of this kind., schema: {type: string, enum: [accepted, attempt]}}
    QFrom: {name: from, in: query, description: "Start of the time range, inclusive (RFC 3339).", schema: {type: string, format: date-time}}
    QTo: {name: to, in: query, description: "End of the time range, exclusive (RFC 3339).", schema: {type: string, format: date-time}}
    QLimit: {name: limit, in: query, description: Maximum number of results., schema: {type: integer, minimum: 1, maximum: 200, default: 50}}
    QCursor: {name: cursor, in: query, description: The nextCursor of the previous page., schema: {type: string, minLength: 1, maxLength: 354}}
    QAllStats: {name: allAccounts, in: query, description: "Cover all accounts, deleted ones included. Requires admin:events.", schema: {type: boolean, default: false}}
    QSeriesWindow: {name: window, in: query, description: "How far to look back: a duration such as 5m, 24h or 30d, or seconds; from 1m to 30d. It begins on a full minute up to 1h, on a full hour up to 24h, and beyond that on a full day (UTC).", schema: {type: string, default: 1h}}
    QWindow: {name: window, in: query, description: "How far to look back: a duration such as 5m, 24h or 30d, or seconds; from 1m to 30d. It begins on a full minute up to 1h, on a full hour up to 24h, and beyond that on a full day (UTC).", schema: {type: string, default: 5m}}
    CatalogueName: {name: channel, in: path, required: true, description: "The name of the channel: a letter, then letters, digits, - and _.", example: BILLING, schema: {type: string, minLength: 1, maxLength: 64}}
    CatalogueView: {name: view, in: query, description: "With summary, examples and schemas are omitted.", schema: {type: string, enum: [full, summary]}}
    CatalogueEvents: {name: event, in: query, description: Returns only these event types., schema: {type: array, maxItems: 255, items: {type: string, minLength: 1, maxLength: 128}}}
    # End of own surfaces: parameters.
  responses:
    # Config API: responses.
    Contract400:
      description: "The request is invalid, or conflicts with other objects: the id is taken, the object is in use, or a referenced object does not exist."
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: BAD_REQUEST, text: "the request is not valid", validationErrors: {profile.webhook.notifyUrl: ["must not be empty"]}}}}
    Contract401:
      description: The credentials are missing, invalid or expired.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: UNAUTHORIZED, text: "the credentials are missing, invalid or expired"}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    Contract403:
      description: The caller lacks a scope.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: FORBIDDEN, text: "the scope subscriptions:manage is required"}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    Contract404:
      description: The object does not exist in the caller's account.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: NOT_FOUND, text: "there is no profile shop-hook"}}}
    Contract412:
      description: The object has changed since the ETag in If-Match was issued.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: PRECONDITION_FAILED, text: "the profile shop-hook was changed since you read it: read it again, and decide whether your change still fits"}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    Contract429:
      description: Too many requests; Retry-After says when to try again.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
        Retry-After: {$ref: "#/components/headers/RetryAfter"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: TOO_MANY_REQUESTS, text: "too many certificate requests from this account"}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    Contract500:
      description: Internal error; find it in the node's log by the request id.
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: GENERAL_ERROR, text: "An internal error occurred. The node's log has details under the request id in X-Request-Id."}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    Contract503:
      description: "There is no leader or no quorum at the moment. With Retry-After, nothing was changed: try again then. Without Retry-After the outcome is unknown (Belfry-Error-Code unknown_outcome)."
      headers:
        Belfry-Error-Code: {$ref: "#/components/headers/ErrorCode"}
        Retry-After: {description: Seconds to wait before the next request; absent when the outcome is unknown., schema: {type: integer, minimum: 1}}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/ContractError"}
          example: {requestError: {serviceException: {messageId: SERVICE_UNAVAILABLE, text: "there is no leader right now"}}}
        application/xml:
          schema: {$ref: "#/components/schemas/ContractError"}
    # End of config API: responses.
    # Own surfaces: responses.
    Problem400:
      description: The request is invalid; errors point at the fields.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem401:
      description: The credentials are missing, invalid or expired.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem403:
      description: The caller lacks a scope.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem404:
      description: The object does not exist in an account that the caller can see.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem409:
      description: The object already exists or is in use, or the eventId was already used with different content.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem412:
      description: The object has changed since the ETag in If-Match was issued.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem413:
      description: The body is too large.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem415:
      description: The content type is not supported here.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem429:
      description: Too many requests; Retry-After says when to try again.
      headers:
        Retry-After: {required: true, description: Seconds to wait before the next request., schema: {type: integer, minimum: 1}}
        RateLimit-Policy: {description: "The rate limits that apply to the request, each with its quota q per window of w seconds. Included in every response to an authenticated caller.", schema: {type: string}, example: '"requests";q=100000;w=1'}
        RateLimit: {description: "For each limit, r requests remain, and the quota is fully restored in t seconds.", schema: {type: string}, example: '"requests";r=99999;t=1'}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem500:
      description: Internal error; find it in the node's log by the request id.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Problem503:
      description: "There is no leader or no quorum at the moment. With Retry-After, nothing was changed: try again then. Without Retry-After the outcome is unknown (Belfry-Error-Code unknown_outcome)."
      headers:
        Retry-After: {description: Seconds to wait before the next request; absent when the outcome is unknown., schema: {type: integer, minimum: 1}}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    # End of own surfaces: responses.
  schemas:
    # Config API: schemas.
    ContractError:
      description: An error of /subscriptions/1.
      type: object
      required: [requestError]
      xml: {name: ApiException}
      properties:
        requestError:
          type: object
          required: [serviceException]
          properties:
            serviceException:
              type: object
              required: [messageId, text]
              properties:
                messageId: {type: string, enum: [BAD_REQUEST, UNAUTHORIZED, FORBIDDEN, NOT_FOUND, METHOD_NOT_ALLOWED, PRECONDITION_FAILED, TOO_MANY_REQUESTS, GENERAL_ERROR, SERVICE_UNAVAILABLE]}
                text: {type: string, description: A human-readable message; do not parse it.}
                validationErrors:
                  description: With 400 only. The errors by path of the field in the body or name of the parameter.
                  type: object
                  additionalProperties: {type: array, minItems: 1, items: {type: string}}
    Id: {type: string, minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9._~-]+$", description: "Chosen by the client and never changed: letters, digits and - _ . ~, but not . or .. alone."}
    FilterValues: {type: array, maxItems: 255, items: {type: string, minLength: 1, maxLength: 255}}
    Channel:
      description: A built-in channel, or one that you have declared. A node with declared channels serves this document without the enum.
      type: string
      enum: [AGENT_OS, APPLE_MESSAGES_FOR_BUSINESS, BELFRY, BLOCKLIST, CUSTOMER_ENGAGEMENT, EMAIL, FACEBOOK, INSTAGRAM, KAKAO_ALIM, KAKAO_BRAND_MESSAGE, KAKAO_CHINGU, LINE, MMS, MOBILE_IDENTITY, MOBILE_PUSH, NUMBER_LOOKUP, OPEN_CHANNEL, RCS, REGISTRATION, SMS, VIBER, VKONTAKTE, VOICE_VIDEO, WEB_PUSH, WHATSAPP, ZALO] # built-in names
    AllAccounts:
      type: boolean
      description: >-
        belfry extension, only on the channel BELFRY: selects the notices of every account. It can be set in the caller's own account or in default. Creating,
        changing or deleting such a subscription, and changing or polling its profile, requires admin:events.
    SubscriptionCreate:
      type: object
      required: [subscriptionId, events, profile]
      properties:
        subscriptionId: {$ref: "#/components/schemas/Id"}
        name: {$ref: "#/components/schemas/SubscriptionName"}
        events: {$ref: "#/components/schemas/Events"}
        criteria: {$ref: "#/components/schemas/Criteria"}
        resources: {$ref: "#/components/schemas/Resources"}
        users: {$ref: "#/components/schemas/Users"}
        keywords: {$ref: "#/components/schemas/Keywords"}
        subscriptionGroupId: {$ref: "#/components/schemas/SubscriptionGroupId"}
        filter: {$ref: "#/components/schemas/PayloadFilter"}
        allAccounts: {$ref: "#/components/schemas/AllAccounts"}
        profile: {$ref: "#/components/schemas/ProfileCreate"}
    SubscriptionUpdate:
      type: object
      required: [events, profile]
      properties:
        name: {$ref: "#/components/schemas/SubscriptionName"}
        events: {$ref: "#/components/schemas/Events"}
        criteria: {$ref: "#/components/schemas/Criteria"}
        resources: {$ref: "#/components/schemas/Resources"}
        users: {$ref: "#/components/schemas/Users"}
        keywords: {$ref: "#/components/schemas/Keywords"}
        subscriptionGroupId: {$ref: "#/components/schemas/SubscriptionGroupId"}
        filter: {$ref: "#/components/schemas/PayloadFilter"}
        allAccounts: {$ref: "#/components/schemas/AllAccounts"}
        profile:
          type: object
          required: [profileId]
          properties:
            profileId: {$ref: "#/components/schemas/Id"}
    PayloadFilter:
      type: string
      maxLength: 4096
      description: >-
        belfry extension: a CEL expression over payload and event that must be true too, such as payload.status.groupName == "REJECTED". A field that is
        missing, or null where a value is needed, makes it false; after any other error the event is delivered.
    SubscriptionName: {type: string, minLength: 1, maxLength: 255, description: A display name.}
    Criteria: {type: array, minItems: 0, maxItems: 255, description: At least one must match the event; none or an empty list matches every event., items: {$ref: "#/components/schemas/Criterion"}}
    Criterion:
      description: All fields given must match exactly; case-sensitive.
      type: object
      properties:
        applicationId: {type: string, minLength: 0, maxLength: 255}
        entityId: {type: string, minLength: 0, maxLength: 255}
        callsConfigurationId: {type: string, minLength: 0, maxLength: 255}
    Resources: {type: array, minItems: 0, maxItems: 255, description: "Senders, one of which must be the event's; none or an empty list matches every event. A phone number matches with or without +.", items: {type: string, minLength: 0, maxLength: 255}}
    Users: {type: array, minItems: 0, maxItems: 255, description: "Users, one of whom must be the event's; none or an empty list matches every event.", items: {type: string, minLength: 0, maxLength: 255}}
    Keywords: {type: array, minItems: 0, maxItems: 255, description: "Words, one of which must be the first of an INBOUND_MESSAGE. Case and surrounding punctuation and emoji are ignored. Other events are not affected.", items: {type: string, minLength: 0, maxLength: 50}}
    SubscriptionGroupId: {type: string, minLength: 0, maxLength: 255, description: "Of a channel's subscriptions in one group, only the best match gets an event. Without a group, the account's routing decides."}
    RoutingMode: {type: string, enum: [ALL, BEST], description: "How an account's subscriptions without a group share events. ALL: each one that matches gets the event. BEST: on Infobip's channels they form one group. A new account takes the platform's default."}
    Subscription:
      type: object
      required: [subscriptionId, profile, events, criteria, resources, users]
      properties:
        subscriptionId: {type: string}
        name: {type: string}
        profile: {$ref: "#/components/schemas/ProfileIds"}
        events: {type: array, description: Empty for all events of the channel., items: {oneOf: [{type: string}, {$ref: "#/components/schemas/FormattedEvent"}]}}
        criteria:
          type: array
          items:
            type: object
            properties:
              applicationId: {type: string, maxLength: 255}
              entityId: {type: string, maxLength: 255}
              callsConfigurationId: {type: string, maxLength: 255}
        resources: {type: array, items: {type: string}}
        users: {type: array, items: {type: string}}
        keywords: {type: array, items: {type: string}}
        subscriptionGroupId: {type: string}
        filter: {type: string, description: "belfry extension, shown if it was set: a CEL expression."}
        allAccounts: {type: boolean, description: "belfry extension, shown if it is true."}
    FormattedEvent:
      type: object
      required: [event, format]
      properties:
        event: {type: string}
        format: {type: string}
    SubscriptionIds:
      type: object
      required: [subscriptionId, profile]
      properties:
        subscriptionId: {type: string}
        profile: {$ref: "#/components/schemas/ProfileIds"}
    SubscriptionPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Subscription"}}
        paging: {$ref: "#/components/schemas/Paging"}
    ChannelSubscription:
      type: object
      description: A subscription with its channel.
      required: [channel, subscriptionId, profile, events, criteria, resources, users]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        subscriptionId: {type: string}
        name: {type: string}
        profile: {$ref: "#/components/schemas/ProfileIds"}
        events: {type: array, description: Empty for all events of the channel., items: {oneOf: [{type: string}, {$ref: "#/components/schemas/FormattedEvent"}]}}
        criteria:
          type: array
          items:
            type: object
            properties:
              applicationId: {type: string, maxLength: 255}
              entityId: {type: string, maxLength: 255}
              callsConfigurationId: {type: string, maxLength: 255}
        resources: {type: array, items: {type: string}}
        users: {type: array, items: {type: string}}
        keywords: {type: array, items: {type: string}}
        subscriptionGroupId: {type: string}
        filter: {type: string, description: "belfry extension, shown if it was set: a CEL expression."}
        allAccounts: {type: boolean, description: "belfry extension, shown if it is true."}
    ChannelSubscriptionPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/ChannelSubscription"}}
        paging: {$ref: "#/components/schemas/Paging"}
    Events:
      description: >-
        Events of the channel in the path; an empty list stands for all of them, including those that later versions add. Your own channels take up to 5,000 names
        and patterns, and reject unknown names.
      type: array
      minItems: 0
      maxItems: 255 # built-in names
      items:
        oneOf:
          - {$ref: "#/components/schemas/EventName"}
          - {$ref: "#/components/schemas/EventWithFormat"}
    EventWithFormat:
      description: Only for channels whose events have formats.
      type: object
      required: [event, format]
      properties:
        event: {$ref: "#/components/schemas/EventName"}
        format: {$ref: "#/components/schemas/Format"}
    EventName:
      description: An event of the channel, built in or declared. On your own channels, also a pattern such as invoice.*. A node with declared channels serves this document without the enum.
      type: string
      enum: [ACCOUNT_REGISTRATION, ACCOUNT_UPDATE_NOTIFICATION, AI_CAMPAIGN_BUILDER, AI_CAMPAIGN_FEEDBACK, APPLICATION_TRANSFER_FAILED, APPLICATION_TRANSFER_FINISHED, APPLICATION_TRANSFER_REQUESTED, ARTIFICIAL_CLICK, AUDIENCE_UPLOAD_STATUS, BILLING, BLOCK, BRAND_AUTH_UPDATE, BRAND_STATUS_UPDATE, BRAND_VET_UPDATE, BULK_CALL_STATUS, BUSINESS_APP_CONTACT_SYNC, BUSINESS_APP_MESSAGE_ECHO, BUSINESS_APP_MESSAGE_HISTORY, CALL_DISCONNECTED, CALL_ESTABLISHED, CALL_FAILED, CALL_FINISHED, CALL_MEDIA_CHANGED, CALL_PRE_ESTABLISHED, CALL_RECEIVED, CALL_RECONNECTED, CALL_RECORDING_DELETED, CALL_RECORDING_FAILED, CALL_RECORDING_READY, CALL_RECORDING_STARTED, CALL_RECORDING_STOPPED, CALL_RINGING, CALL_STARTED, CAMPAIGN_NETWORK_STATUS_UPDATE, CAMPAIGN_STATUS_UPDATE, CAP_CHECK, CLICK, COMPLAINT, CONFERENCE_COMPOSITION_FAILED, CONFERENCE_COMPOSITION_FINISHED, CONFERENCE_CREATED, CONFERENCE_FINISHED, CONFERENCE_RECORDING_DELETED, CONFERENCE_RECORDING_FAILED, CONFERENCE_RECORDING_READY, CONFERENCE_RECORDING_STARTED, CONFERENCE_RECORDING_STOPPED, CONSENT_UPDATE, CONTEXT_MEMORY_FACTS_UPDATED, CONTEXT_MEMORY_SENTIMENT_UPDATED, CONTEXT_MEMORY_SUMMARY_UPDATED, CONTEXT_MEMORY_TOPIC_UPDATED, CONTEXT_PERSON_SUMMARY_UPDATED, CONVERSATION_AGENT_STATUS_UPDATED, CONVERSATION_ASSIGNMENT_UPDATED, CONVERSATION_CREATED, CONVERSATION_CUSTOMER_UPDATED, CONVERSATION_FORM_FIELD_UPDATED, CONVERSATION_FORM_UPDATED, CONVERSATION_MESSAGE_DELETED, CONVERSATION_MESSAGE_RECEIVED, CONVERSATION_MESSAGE_SENT, CONVERSATION_MESSAGE_UPDATED, CONVERSATION_NOTE_ADDED, CONVERSATION_NOTE_REMOVED, CONVERSATION_NOTE_UPDATED, CONVERSATION_PRIORITY_UPDATED, CONVERSATION_QUEUE_UPDATED, CONVERSATION_SLA_POLICY_UPDATED, CONVERSATION_STARTED, CONVERSATION_STATUS_UPDATED, CONVERSATION_SUMMARY_UPDATED, CONVERSATION_TAG_ADDED, CONVERSATION_TAG_REMOVED, CONVERSATION_TOPIC_UPDATED, DELIVERY, DIALOG_COMPOSITION_FAILED, DIALOG_COMPOSITION_FINISHED, DIALOG_CREATED, DIALOG_ESTABLISHED, DIALOG_FAILED, DIALOG_FINISHED, DIALOG_RECORDING_DELETED, DIALOG_RECORDING_FAILED, DIALOG_RECORDING_READY, DIALOG_RECORDING_STARTED, DIALOG_RECORDING_STOPPED, DIALOG_TRANSFER_FAILED, DIALOG_TRANSFER_FINISHED, DIALOG_TRANSFER_REQUESTED, DTMF_CAPTURED, ERROR, HIGH_BOUNCE_RATE_BLOCKED, HIGH_BOUNCE_RATE_WARNING, IDENTITY_CHANGE, INBOUND_MESSAGE, LATE_BOUNCE, MACHINE_DETECTION_FAILED, MACHINE_DETECTION_FINISHED, MACHINE_MESSAGE_DETECTION_FAILED, MACHINE_MESSAGE_DETECTION_FINISHED, MARKETING_OPT_IN, MARKETING_OPT_OUT, MARKETING_SUBSCRIPTION_UPDATE, MEDIA_STREAM_FAILED, MEDIA_STREAM_FINISHED, MEDIA_STREAM_STARTED, MISSED_CALL, MOBILE_APP_APP_LAUNCH, MOBILE_APP_DEPERSONALIZE, MOBILE_APP_INSTALL, MOBILE_APP_PERSONALIZE, MOBILE_APP_UNINSTALL, NUMBER_LOOKUP, NUMBER_MASKING, OPEN, PARTICIPANT_JOINED, PARTICIPANT_JOINING, PARTICIPANT_JOIN_FAILED, PARTICIPANT_MEDIA_CHANGED, PARTICIPANT_RECORDING_FAILED, PARTICIPANT_REMOVED, PARTICIPANT_ROLE_CHANGED, PARTICIPANT_ROLE_CHANGE_FAILED, PARTICIPANT_STARTED_TALKING, PARTICIPANT_STOPPED_TALKING, PAYMENT_STATUS, PEOPLE_CUSTOM_AND_TEMPLATE_EVENTS, PERSON_ATTRIBUTE_CHANGED, PERSON_CONTACT_INFORMATION_CREATED, PERSON_CONTACT_INFORMATION_DELETED, PERSON_CONTACT_INFORMATION_UPDATED, PERSON_CREATED, PERSON_DELETED, PERSON_MERGED, PERSON_TAG_ADDED, PERSON_TAG_DELETED, PLAY_FINISHED, PROVIDER_UPDATE, RESOURCE_REQUEST_FOC_DATE_CHANGE, RESOURCE_REQUEST_REMINDER, RESOURCE_REQUEST_STATUS_UPDATE, SAY_FINISHED, SEEN, SENDER_LAUNCH_UPDATE, SENDER_UPDATE, SENT, SILENT_VERIFICATION, SILENT_VERIFICATION_DELIVERY, SPEECH_CAPTURED, SUGGESTION, TEMPLATE_UPDATE, TEST_NUMBER_UPDATE, TRANSCRIPTION, TYPING_INDICATOR, UNBLOCK, UNSUBSCRIBE, WEB_SDK_PAGE_VIEW, WEB_SDK_SESSION_ENDED, WEB_SDK_SESSION_STARTED, certificate.expiring, delivery.dead, destination.failing, destination.recovered, profile.disabled] # built-in names
      x-channels:
        AGENT_OS: {formats: false, events: [CONTEXT_MEMORY_FACTS_UPDATED, CONTEXT_MEMORY_SENTIMENT_UPDATED, CONTEXT_MEMORY_SUMMARY_UPDATED, CONTEXT_MEMORY_TOPIC_UPDATED, CONTEXT_PERSON_SUMMARY_UPDATED, CONVERSATION_AGENT_STATUS_UPDATED, CONVERSATION_ASSIGNMENT_UPDATED, CONVERSATION_CREATED, CONVERSATION_CUSTOMER_UPDATED, CONVERSATION_FORM_FIELD_UPDATED, CONVERSATION_FORM_UPDATED, CONVERSATION_MESSAGE_DELETED, CONVERSATION_MESSAGE_RECEIVED, CONVERSATION_MESSAGE_SENT, CONVERSATION_MESSAGE_UPDATED, CONVERSATION_NOTE_ADDED, CONVERSATION_NOTE_REMOVED, CONVERSATION_NOTE_UPDATED, CONVERSATION_PRIORITY_UPDATED, CONVERSATION_QUEUE_UPDATED, CONVERSATION_SLA_POLICY_UPDATED, CONVERSATION_STATUS_UPDATED, CONVERSATION_SUMMARY_UPDATED, CONVERSATION_TAG_ADDED, CONVERSATION_TAG_REMOVED, CONVERSATION_TOPIC_UPDATED, MOBILE_APP_APP_LAUNCH, MOBILE_APP_DEPERSONALIZE, MOBILE_APP_INSTALL, MOBILE_APP_PERSONALIZE, MOBILE_APP_UNINSTALL, PEOPLE_CUSTOM_AND_TEMPLATE_EVENTS, PERSON_ATTRIBUTE_CHANGED, PERSON_CONTACT_INFORMATION_CREATED, PERSON_CONTACT_INFORMATION_DELETED, PERSON_CONTACT_INFORMATION_UPDATED, PERSON_CREATED, PERSON_DELETED, PERSON_MERGED, PERSON_TAG_ADDED, PERSON_TAG_DELETED, WEB_SDK_PAGE_VIEW, WEB_SDK_SESSION_ENDED, WEB_SDK_SESSION_STARTED]}
        APPLE_MESSAGES_FOR_BUSINESS: {formats: true, events: [DELIVERY, INBOUND_MESSAGE, TYPING_INDICATOR]}
        BELFRY: {formats: false, events: [certificate.expiring, delivery.dead, destination.failing, destination.recovered, profile.disabled]}
        BLOCKLIST: {formats: true, events: [BLOCK, UNBLOCK]}
        CUSTOMER_ENGAGEMENT: {formats: false, events: [CONTEXT_MEMORY_FACTS_UPDATED, CONTEXT_MEMORY_SENTIMENT_UPDATED, CONTEXT_MEMORY_SUMMARY_UPDATED, CONTEXT_MEMORY_TOPIC_UPDATED, CONTEXT_PERSON_SUMMARY_UPDATED, CONVERSATION_AGENT_STATUS_UPDATED, CONVERSATION_ASSIGNMENT_UPDATED, CONVERSATION_CREATED, CONVERSATION_CUSTOMER_UPDATED, CONVERSATION_FORM_FIELD_UPDATED, CONVERSATION_FORM_UPDATED, CONVERSATION_MESSAGE_DELETED, CONVERSATION_MESSAGE_RECEIVED, CONVERSATION_MESSAGE_SENT, CONVERSATION_MESSAGE_UPDATED, CONVERSATION_NOTE_ADDED, CONVERSATION_NOTE_REMOVED, CONVERSATION_NOTE_UPDATED, CONVERSATION_PRIORITY_UPDATED, CONVERSATION_QUEUE_UPDATED, CONVERSATION_SLA_POLICY_UPDATED, CONVERSATION_STATUS_UPDATED, CONVERSATION_SUMMARY_UPDATED, CONVERSATION_TAG_ADDED, CONVERSATION_TAG_REMOVED, CONVERSATION_TOPIC_UPDATED, MOBILE_APP_APP_LAUNCH, MOBILE_APP_DEPERSONALIZE, MOBILE_APP_INSTALL, MOBILE_APP_PERSONALIZE, MOBILE_APP_UNINSTALL, PEOPLE_CUSTOM_AND_TEMPLATE_EVENTS, PERSON_ATTRIBUTE_CHANGED, PERSON_CONTACT_INFORMATION_CREATED, PERSON_CONTACT_INFORMATION_DELETED, PERSON_CONTACT_INFORMATION_UPDATED, PERSON_CREATED, PERSON_DELETED, PERSON_MERGED, PERSON_TAG_ADDED, PERSON_TAG_DELETED, WEB_SDK_PAGE_VIEW, WEB_SDK_SESSION_ENDED, WEB_SDK_SESSION_STARTED]}
        EMAIL: {formats: false, events: [ARTIFICIAL_CLICK, CLICK, COMPLAINT, DELIVERY, HIGH_BOUNCE_RATE_BLOCKED, HIGH_BOUNCE_RATE_WARNING, LATE_BOUNCE, OPEN, UNSUBSCRIBE]}
        FACEBOOK: {formats: true, events: [AUDIENCE_UPLOAD_STATUS, CLICK, CONSENT_UPDATE, DELIVERY, INBOUND_MESSAGE, MARKETING_OPT_IN, MARKETING_OPT_OUT, SEEN]}
        INSTAGRAM: {formats: false, events: [DELIVERY, INBOUND_MESSAGE]}
        KAKAO_ALIM: {formats: false, events: [DELIVERY]}
        KAKAO_BRAND_MESSAGE: {formats: false, events: [CLICK, DELIVERY]}
        KAKAO_CHINGU: {formats: false, events: [DELIVERY]}
        LINE: {formats: false, events: [DELIVERY, INBOUND_MESSAGE]}
        MMS: {formats: true, events: [CLICK, DELIVERY, INBOUND_MESSAGE]}
        MOBILE_IDENTITY: {formats: true, events: [SILENT_VERIFICATION]}
        MOBILE_PUSH: {formats: false, events: [DELIVERY, SEEN, SENT]}
        NUMBER_LOOKUP: {formats: false, events: [NUMBER_LOOKUP]}
        OPEN_CHANNEL: {formats: true, events: [DELIVERY]}
        RCS: {formats: false, events: [CAP_CHECK, CLICK, CONVERSATION_STARTED, DELIVERY, INBOUND_MESSAGE, PROVIDER_UPDATE, SEEN, SENDER_LAUNCH_UPDATE, SENDER_UPDATE, SUGGESTION, TEMPLATE_UPDATE, TEST_NUMBER_UPDATE, TYPING_INDICATOR]}
        REGISTRATION: {formats: false, events: [AI_CAMPAIGN_BUILDER, AI_CAMPAIGN_FEEDBACK, BRAND_AUTH_UPDATE, BRAND_STATUS_UPDATE, BRAND_VET_UPDATE, CAMPAIGN_NETWORK_STATUS_UPDATE, CAMPAIGN_STATUS_UPDATE, RESOURCE_REQUEST_FOC_DATE_CHANGE, RESOURCE_REQUEST_REMINDER, RESOURCE_REQUEST_STATUS_UPDATE]}
        SMS: {formats: true, events: [CLICK, DELIVERY, INBOUND_MESSAGE]}
        VIBER: {formats: false, events: [CLICK, CONSENT_UPDATE, DELIVERY, INBOUND_MESSAGE, SEEN, TEMPLATE_UPDATE]}
        VKONTAKTE: {formats: false, events: [DELIVERY]}
        VOICE_VIDEO: {formats: false, events: [APPLICATION_TRANSFER_FAILED, APPLICATION_TRANSFER_FINISHED, APPLICATION_TRANSFER_REQUESTED, BULK_CALL_STATUS, CALL_DISCONNECTED, CALL_ESTABLISHED, CALL_FAILED, CALL_FINISHED, CALL_MEDIA_CHANGED, CALL_PRE_ESTABLISHED, CALL_RECEIVED, CALL_RECONNECTED, CALL_RECORDING_DELETED, CALL_RECORDING_FAILED, CALL_RECORDING_READY, CALL_RECORDING_STARTED, CALL_RECORDING_STOPPED, CALL_RINGING, CALL_STARTED, CONFERENCE_COMPOSITION_FAILED, CONFERENCE_COMPOSITION_FINISHED, CONFERENCE_CREATED, CONFERENCE_FINISHED, CONFERENCE_RECORDING_DELETED, CONFERENCE_RECORDING_FAILED, CONFERENCE_RECORDING_READY, CONFERENCE_RECORDING_STARTED, CONFERENCE_RECORDING_STOPPED, DELIVERY, DIALOG_COMPOSITION_FAILED, DIALOG_COMPOSITION_FINISHED, DIALOG_CREATED, DIALOG_ESTABLISHED, DIALOG_FAILED, DIALOG_FINISHED, DIALOG_RECORDING_DELETED, DIALOG_RECORDING_FAILED, DIALOG_RECORDING_READY, DIALOG_RECORDING_STARTED, DIALOG_RECORDING_STOPPED, DIALOG_TRANSFER_FAILED, DIALOG_TRANSFER_FINISHED, DIALOG_TRANSFER_REQUESTED, DTMF_CAPTURED, ERROR, MACHINE_DETECTION_FAILED, MACHINE_DETECTION_FINISHED, MACHINE_MESSAGE_DETECTION_FAILED, MACHINE_MESSAGE_DETECTION_FINISHED, MEDIA_STREAM_FAILED, MEDIA_STREAM_FINISHED, MEDIA_STREAM_STARTED, MISSED_CALL, NUMBER_MASKING, PARTICIPANT_JOINED, PARTICIPANT_JOINING, PARTICIPANT_JOIN_FAILED, PARTICIPANT_MEDIA_CHANGED, PARTICIPANT_RECORDING_FAILED, PARTICIPANT_REMOVED, PARTICIPANT_ROLE_CHANGED, PARTICIPANT_ROLE_CHANGE_FAILED, PARTICIPANT_STARTED_TALKING, PARTICIPANT_STOPPED_TALKING, PLAY_FINISHED, SAY_FINISHED, SILENT_VERIFICATION_DELIVERY, SPEECH_CAPTURED, TRANSCRIPTION]}
        WEB_PUSH: {formats: false, events: [DELIVERY]}
        WHATSAPP: {formats: false, events: [ACCOUNT_REGISTRATION, ACCOUNT_UPDATE_NOTIFICATION, BILLING, BUSINESS_APP_CONTACT_SYNC, BUSINESS_APP_MESSAGE_ECHO, BUSINESS_APP_MESSAGE_HISTORY, CLICK, DELIVERY, IDENTITY_CHANGE, INBOUND_MESSAGE, MARKETING_SUBSCRIPTION_UPDATE, PAYMENT_STATUS, SEEN, TEMPLATE_UPDATE]}
        ZALO: {formats: false, events: [CLICK, DELIVERY, INBOUND_MESSAGE, TEMPLATE_UPDATE]}
    Format: {type: string, minLength: 1, maxLength: 255, description: "Name of the payload's format, such as MO_JSON_2; stored and returned unchanged."}
    ProfileCreate:
      description: >-
        Either profileId alone, which refers to an existing profile, or a full definition, which requires a webhook unless its delivery is PULL.
      type: object
      required: [profileId]
      properties:
        profileId: {$ref: "#/components/schemas/Id"}
        delivery: {$ref: "#/components/schemas/DeliveryMode"}
        temporary: {type: boolean, description: "belfry extension, with PULL only: the profile and its subscriptions are deleted when it has not been polled for 5 minutes."}
        webhook: {$ref: "#/components/schemas/Webhook"}
        security: {$ref: "#/components/schemas/SecurityCreate"}
        clientCertificateId: {type: string, minLength: 0, maxLength: 255, description: An existing client certificate.}
        maxBucketSize: {type: integer, format: int32, minimum: 1, maximum: 2000, description: Maximum number of events in one request; the default is 100.}
        windowSize: {type: integer, format: int32, minimum: 20, maximum: 10000, description: Maximum number of requests in flight; the default is 20.}
        connectTimeout: {type: integer, format: int32, minimum: 300, maximum: 30000, description: Connection timeout in milliseconds; the default is 10000.}
        readTimeout: {type: integer, format: int32, minimum: 1000, maximum: 90000, description: "Read timeout in milliseconds, for the time without any data; the default is 10000."}
        enabledSSLProtocols: {type: array, uniqueItems: true, description: "If omitted or empty, both are allowed.", items: {type: string, enum: [TLSv1.2, TLSv1.3]}}
        headers: {type: object, maxProperties: 64, description: Sent with every request. Authentication settings override Authorization; headers that belfry sets itself or never sends are rejected. Values of headers with secret names such as X-Api-Key are stored encrypted., additionalProperties: {type: string, maxLength: 4096}}
        responseRegex: {type: string, maxLength: 255, description: "RE2 expression that is searched for in the status code of the response; a match counts as success. The default is any 2xx. The pattern `[1-9][0-9]` does not accept 408, 429 and 5xx; any other pattern that accepts one of them returns a Belfry-Warning."}
        responseBodyRegex: {type: string, maxLength: 255, description: RE2 expression that must also match within the first 64 KiB of the response body.}
        transform: {type: string, maxLength: 4096, description: "belfry extension: a CEL expression over payload and event that produces the payload to send. An event for which it fails gets a failed attempt."}
        rateLimit: {type: integer, format: int32, minimum: 1, maximum: 5000, description: Requests per second; unlimited by default.}
        retry: {$ref: "#/components/schemas/Retry"}
        ordering: {$ref: "#/components/schemas/Ordering"}
        enabled: {type: boolean, description: "belfry extension: if false, pending deliveries are held and new events are skipped, and a recovery can send only those that are still kept. Use paused to keep them. The default is true."}
        paused: {type: boolean, description: "belfry extension: if true, nothing is sent or polled. Existing and new events stay pending, up to the backlog limit and retry.maxAge. The default is false."}
        caCertificates: {type: string, description: "belfry extension: private CA certificates to trust for the webhook and the token endpoint, in addition to those that the node trusts. Send PEM, or a PEM or DER file in Base64. At most 32."}
        signing: {$ref: "#/components/schemas/ProfileSigning"}
        envelope: {type: string, enum: [RESULTS, NONE], description: "belfry extension: RESULTS, the default, sends events that batch in a results array. NONE sends every payload alone, as the whole body. It cannot be combined with application/xml."}
        formStyle: {type: string, enum: [BRACKETS, REPEATED, JSON], description: "belfry extension: how a payload becomes a form; it has no effect with other content types. BRACKETS sends a[b]=1&c[]=2&c[]=3. REPEATED repeats the name for a list of plain values, and sends any other list or object as JSON. JSON sends the whole payload in the field payload. The default is REPEATED with the signing scheme twilio and JSON with github. It is BRACKETS with other schemes, with a transform, and for a profile that has sent forms since release 0.3."}
        computedHeaders: {type: object, maxProperties: 64, additionalProperties: {type: string, maxLength: 4096}, description: "belfry extension: CEL expressions over payload and event, by header name. Every request then has one event. An empty result omits the header; an event for which an expression fails gets a failed attempt."}
        userAgent: {type: string, maxLength: 255, description: "belfry extension: the User-Agent of requests, unless headers has one. The value belfry stands for belfry and its version. The default is the platform's when the profile was created, or else belfry."}
        headerPrefix: {type: string, minLength: 1, maxLength: 64, description: "belfry extension: replaces Belfry- in the names of the headers that describe a request, and ends with a dash. NONE omits these headers. The default is the platform's when the profile was created, or else Belfry-."}
        description: {type: string, maxLength: 1000, description: "belfry extension: what the profile is for. It may have several lines, and the console shows it as Markdown."}
    ProfileCreateFull: {$ref: "#/components/schemas/ProfileCreate"}
    ProfileUpdate:
      type: object
      properties:
        delivery: {type: string, nullable: true, allOf: [{$ref: "#/components/schemas/DeliveryMode"}]}
        temporary: {type: boolean, nullable: true, description: "belfry extension, with PULL only: the profile and its subscriptions are deleted when it has not been polled for 5 minutes."}
        webhook: {$ref: "#/components/schemas/Webhook"}
        security:
          description: The id of existing authentication settings; null for none.
          type: object
          nullable: true
          required: [authId]
          properties:
            authId: {$ref: "#/components/schemas/Id"}
        clientCertificateId: {type: string, nullable: true, minLength: 0, maxLength: 255, description: An existing client certificate.}
        maxBucketSize: {type: integer, nullable: true, format: int32, minimum: 1, maximum: 2000, description: Maximum number of events in one request; the default is 100.}
        windowSize: {type: integer, nullable: true, format: int32, minimum: 20, maximum: 10000, description: Maximum number of requests in flight; the default is 20.}
        connectTimeout: {type: integer, nullable: true, format: int32, minimum: 300, maximum: 30000, description: Connection timeout in milliseconds; the default is 10000.}
        readTimeout: {type: integer, nullable: true, format: int32, minimum: 1000, maximum: 90000, description: "Read timeout in milliseconds, for the time without any data; the default is 10000."}
        enabledSSLProtocols: {type: array, nullable: true, uniqueItems: true, description: "If omitted or empty, both are allowed.", items: {type: string, enum: [TLSv1.2, TLSv1.3]}}
        headers: {type: object, nullable: true, maxProperties: 64, description: Sent with every request. Authentication settings override Authorization; headers that belfry sets itself or never sends are rejected. Values of headers with secret names such as X-Api-Key are stored encrypted., additionalProperties: {type: string, maxLength: 4096}}
        responseRegex: {type: string, nullable: true, maxLength: 255, description: "RE2 expression that is searched for in the status code of the response; a match counts as success. The default is any 2xx. The pattern `[1-9][0-9]` does not accept 408, 429 and 5xx; any other pattern that accepts one of them returns a Belfry-Warning."}
        responseBodyRegex: {type: string, nullable: true, maxLength: 255, description: RE2 expression that must also match within the first 64 KiB of the response body.}
        transform: {type: string, nullable: true, maxLength: 4096, description: "belfry extension: a CEL expression over payload and event that produces the payload to send. An event for which it fails gets a failed attempt."}
        rateLimit: {type: integer, nullable: true, format: int32, minimum: 1, maximum: 5000, description: Requests per second; unlimited by default.}
        retry: {type: object, nullable: true, allOf: [{$ref: "#/components/schemas/Retry"}]}
        ordering: {type: string, nullable: true, allOf: [{$ref: "#/components/schemas/Ordering"}]}
        enabled: {type: boolean, nullable: true, description: "belfry extension: if false, pending deliveries are held and new events are skipped, and a recovery can send only those that are still kept. Use paused to keep them. A profile that belfry has disabled keeps collecting its events, unless enabled is false and the only field of the request. The default is true."}
        paused: {type: boolean, nullable: true, description: "belfry extension: if true, nothing is sent or polled. Existing and new events stay pending, up to the backlog limit and retry.maxAge. The default is false."}
        caCertificates: {type: string, nullable: true, description: "belfry extension: private CA certificates to trust for the webhook and the token endpoint, in addition to those that the node trusts. Send PEM, or a PEM or DER file in Base64. At most 32."}
        signing:
          description: "belfry extension: how requests are signed. Without scheme, the profile keeps its scheme. Null restores the default scheme and keeps the secret."
          type: object
          nullable: true
          properties:
            scheme: {type: string, description: "standard, svix, stripe, github, shopify, twilio, base64 or polar."}
            secret: {type: string, minLength: 1, maxLength: 1024, description: "Replaces the signing secret immediately; rotate it for an overlap. If it is absent or ********, the secret is kept."}
            header: {type: string, maxLength: 255, description: "Another name for the signature header of the scheme."}
        envelope: {type: string, nullable: true, enum: [RESULTS, NONE], description: "belfry extension: RESULTS, the default, sends events that batch in a results array. NONE sends every payload alone, as the whole body. It cannot be combined with application/xml."}
        formStyle: {type: string, nullable: true, enum: [BRACKETS, REPEATED, JSON], description: "belfry extension: how a payload becomes a form; it has no effect with other content types. BRACKETS sends a[b]=1&c[]=2&c[]=3. REPEATED repeats the name for a list of plain values, and sends any other list or object as JSON. JSON sends the whole payload in the field payload. The default is REPEATED with the signing scheme twilio and JSON with github. It is BRACKETS with other schemes, with a transform, and for a profile that has sent forms since release 0.3. A delivery that is being retried keeps the style of its first attempt."}
        computedHeaders: {type: object, nullable: true, maxProperties: 64, additionalProperties: {type: string, maxLength: 4096}, description: "belfry extension: CEL expressions over payload and event, by header name. Every request then has one event. An empty result omits the header; an event for which an expression fails gets a failed attempt."}
        userAgent: {type: string, nullable: true, maxLength: 255, description: "belfry extension: the User-Agent of requests, unless headers has one. The value belfry stands for belfry and its version. The default is the platform's when the profile was created, or else belfry."}
        headerPrefix: {type: string, nullable: true, minLength: 1, maxLength: 64, description: "belfry extension: replaces Belfry- in the names of the headers that describe a request, and ends with a dash. NONE omits these headers. The default is the platform's when the profile was created, or else Belfry-."}
        description: {type: string, nullable: true, maxLength: 1000, description: "belfry extension: what the profile is for. It may have several lines, and the console shows it as Markdown."}
    ProfileSigning:
      description: "belfry extension: how requests are signed, in addition to the Standard Webhooks headers and any authentication settings. Shown if it was set or the platform had a default."
      type: object
      properties:
        scheme: {type: string, description: "standard, svix, stripe, github, shopify, twilio, base64 or polar. The default is the platform's when the profile was created, or else standard."}
        secret: {type: string, maxLength: 1024, description: "The secret that the receiver already has. If it is absent, one is generated. Responses show a supplied secret as ********."}
        header: {type: string, maxLength: 255, description: "Another name for the signature header of the scheme."}
    Webhook:
      type: object
      required: [notifyUrl]
      properties:
        notifyUrl: {type: string, maxLength: 2048, description: "Where to deliver: an http or https URL without user name and fragment. It may be empty if the delivery is PULL."}
        contentType: {type: string, nullable: true, minLength: 0, maxLength: 255, description: "application/json, application/xml or (belfry extension) application/x-www-form-urlencoded, optionally with parameters; the default is application/json. Only events that have an XML form are sent as XML; all other events are then sent as application/json. A form has one payload, in the profile's formStyle."}
    Retry:
      description: "belfry extension: what to do when a delivery fails. It requires policy or maxAge; with PULL only maxAge applies."
      type: object
      properties:
        policy: {type: string, enum: [infobip, standard, custom], description: "infobip waits 1 min + 1 min * n * n, standard follows the recommendation of Standard Webhooks, custom uses the schedule. The default is infobip."}
        schedule: {type: array, minItems: 1, maxItems: 100, description: With custom only; the delays in seconds., items: {type: integer, format: int64, minimum: 1, maximum: 604800}}
        maxAttempts: {type: integer, format: int32, minimum: 0, maximum: 1000, description: "Maximum number of attempts, including the first; 0 for as many as the policy has."}
        maxAge: {type: integer, format: int64, minimum: 0, maximum: 2678400, description: Seconds after which a delivery becomes a dead letter; 0 for no limit or (with PULL) 7 days.}
        maxAgeSeconds: {type: integer, format: int64, minimum: 0, maximum: 2678400, description: Another name for maxAge.}
    DeliveryMode: {type: string, enum: [PUSH, PULL], description: "belfry extension: PUSH, the default, sends events to the webhook. With PULL the receiver polls and confirms them, and no webhook is needed. A change also applies to pending events."}
    Ordering: {type: string, enum: [NONE, KEY, STRICT], description: "belfry extension: NONE keeps no order. KEY delivers events with the same orderingKey in the order in which they were accepted; events without a key are not ordered. STRICT sends one request at a time, with all events in the order in which they were accepted. An event that waits for a retry holds back those that must follow it. The default is NONE."}
    Profile:
      type: object
      required: [profileId, webhook, maxBucketSize, windowSize, connectTimeout, readTimeout]
      properties:
        profileId: {type: string}
        webhook:
          type: object
          required: [notifyUrl, contentType]
          properties:
            notifyUrl: {type: string, maxLength: 2048, description: Empty if a PULL profile has none.}
            contentType: {type: string, maxLength: 255}
        security: {$ref: "#/components/schemas/SecurityId"}
        clientCertificateId: {type: string}
        maxBucketSize: {type: integer, format: int32}
        windowSize: {type: integer, format: int32}
        connectTimeout: {type: integer, format: int32}
        readTimeout: {type: integer, format: int32}
        enabledSSLProtocols: {type: array, uniqueItems: true, items: {type: string, enum: [TLSv1.2, TLSv1.3]}}
        headers: {type: object, additionalProperties: {type: string}}
        responseRegex: {type: string}
        responseBodyRegex: {type: string}
        transform: {type: string, description: "belfry extension, shown if it was set: a CEL expression."}
        rateLimit: {type: integer, format: int32}
        retry:
          description: belfry extension, shown if it was set or the platform had a default.
          type: object
          required: [policy]
          properties:
            policy: {type: string, enum: [infobip, standard, custom]}
            schedule: {type: array, items: {type: integer, format: int64}}
            maxAttempts: {type: integer, format: int32}
            maxAge: {type: integer, format: int64}
        delivery: {type: string, enum: [PUSH, PULL], description: "belfry extension, shown if it was set."}
        temporary: {type: boolean, description: "belfry extension, shown if it was set."}
        ordering: {type: string, enum: [NONE, KEY, STRICT], description: "belfry extension, shown if it was set."}
        enabled: {type: boolean, enum: [false], description: "belfry extension, shown if the profile is disabled."}
        disabledReason: {type: string, description: "belfry extension: why belfry disabled the profile. New events are then kept as dead letters with the outcome disabled. Absent if a person disabled it."}
        disabledBy: {type: string, description: "belfry extension: who disabled the profile, as in the audit log; system for belfry."}
        disabledAt: {type: string, format: date-time, description: "belfry extension: when the profile was disabled. Absent while the cluster has nodes of an earlier version, which keep no events for it."}
        paused: {type: boolean, description: "belfry extension, shown if the profile is paused."}
        caCertificates: {type: string, description: "belfry extension, shown if it was set: certificates in PEM."}
        signing: {$ref: "#/components/schemas/ProfileSigning"}
        envelope: {type: string, enum: [RESULTS, NONE], description: "belfry extension, shown if it was set."}
        formStyle: {type: string, enum: [BRACKETS, REPEATED, JSON], description: "belfry extension, shown if it was set, and for forms with the signing scheme twilio or github. Forms without it have BRACKETS."}
        computedHeaders: {type: object, additionalProperties: {type: string}, description: "belfry extension, shown if it was set: CEL expressions by header name."}
        userAgent: {type: string, description: "belfry extension, shown if it was set or the platform had a default."}
        headerPrefix: {type: string, description: "belfry extension, shown if it was set or the platform had a default."}
        description: {type: string, description: "belfry extension, shown if it was set."}
        clientCertificateProblem: {type: string, enum: [EXPIRED, NOT_YET_VALID, HTTP_URL], description: "belfry extension, shown while the client certificate cannot work: by its dates, or because the webhook has an http URL."}
    ProfileIds:
      type: object
      required: [profileId]
      properties:
        profileId: {type: string}
        security: {$ref: "#/components/schemas/SecurityId"}
        missed: {$ref: "#/components/schemas/MissedEvents"}
    MissedEvents:
      type: object
      description: "belfry extension: the dead letters that a profile has because belfry disabled it, after a 410 or disableAfterDays. To send them, post the filter to replayUrl. An update returns this field only if it enables the profile and such dead letters exist."
      required: [deadLetters]
      properties:
        deadLetters: {type: integer, minimum: 0}
        filter: {$ref: "#/components/schemas/DeadFilter"}
        replayUrl: {type: string}
    ProfilePage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Profile"}}
        paging: {$ref: "#/components/schemas/Paging"}
    CredentialsType: {type: string, enum: [BASIC, HMAC, OAUTH, CUSTOM]}
    CredentialsHosts:
      description: >-
        belfry extension: the hosts to which the credentials may be sent, such as hooks.example.com, *.example.com (every name below example.com, but not
        example.com itself), 192.0.2.1 or 2001:db8::1, each on any port. A profile with a webhook on another host cannot use these settings. Absent, null or
        empty: any host. An update that allows further hosts, or another host of tokenUrl, must include all secrets again or come from a caller with
        security:reveal. Rejected while the cluster has nodes of an earlier version.
      type: array
      nullable: true
      maxItems: 64
      items: {type: string, minLength: 1, maxLength: 255}
    HmacAlgorithm: {type: string, enum: [HMAC_MD5, HMAC_SHA_1, HMAC_SHA_224, HMAC_SHA_256, HMAC_SHA_384, HMAC_SHA_512], description: MD5 and SHA-1 are for receivers that support nothing better.}
    SecurityCreate:
      description: >-
        Either authId alone, which refers to existing authentication settings, or a full definition, which requires type and credentials.
      type: object
      required: [authId]
      properties:
        authId: {$ref: "#/components/schemas/Id"}
        type: {$ref: "#/components/schemas/CredentialsType"}
        hosts: {$ref: "#/components/schemas/CredentialsHosts"}
        credentials: {$ref: "#/components/schemas/Credentials"}
    SecurityCreateFull:
      type: object
      required: [type, credentials]
      allOf: [{$ref: "#/components/schemas/SecurityCreate"}]
    Credentials:
      description: >-
        BASIC requires username and password. HMAC requires secretKey and algorithm. OAUTH requires tokenUrl and grantType. CUSTOM requires headers. Fields of
        other types are ignored.
      type: object
      properties:
        username: {type: string, maxLength: 255, description: "BASIC, where it must not contain a colon, and OAUTH with the grant type password."}
        password: {type: string, format: password, maxLength: 255, description: "BASIC, and OAUTH with the grant type password."}
        secretKey: {type: string, format: password, minLength: 1, maxLength: 255, description: "HMAC: the key that signs the exact body. For webhook-signature, a secret that starts with whsec_ is followed by the key in Base64; any other secret is used as the key directly."}
        algorithm: {$ref: "#/components/schemas/HmacAlgorithm"}
        headerName: {type: string, maxLength: 255, description: "belfry extension for HMAC: header for the signature; the default is configured on the node, initially both X-Ib-Hmac-Signature and X-Hub-Signature."}
        encoding: {type: string, enum: ["", hex, base64], description: "belfry extension for HMAC: encoding of the signature; the default is configured on the node, initially hex."}
        previousSecretKey: {type: string, format: password, minLength: 1, maxLength: 255, description: "belfry extension for HMAC: the old key, which also signs while receivers switch to the new one."}
        previousSecretKeyValidUntil: {type: string, format: date-time, description: "belfry extension for HMAC: when the old key stops signing; required with previousSecretKey."}
        tokenUrl: {type: string, minLength: 1, maxLength: 255, description: "OAUTH: your token endpoint, whose token is sent as Authorization: Bearer."}
        grantType: {type: string, minLength: 1, maxLength: 255, description: "OAUTH: client_credentials, password (requires username and password) or refresh_token (requires refreshToken)."}
        clientId: {type: string, maxLength: 255, description: OAUTH.}
        clientSecret: {type: string, format: password, maxLength: 255, description: OAUTH.}
        scope: {type: string, maxLength: 255, description: OAUTH.}
        resource: {type: string, maxLength: 255, description: OAUTH.}
        audience: {type: string, maxLength: 255, description: "belfry extension for OAUTH: the API that the token is for, required by Auth0 and others."}
        parameters:
          description: >-
            belfry extension for OAUTH: additional parameters of the token request, such as organization. They are stored and shown in clear text; put secrets
            into clientSecret, password or headers. Parameters that have their own field are rejected.
          type: object
          maxProperties: 32
          additionalProperties: {type: string, maxLength: 2048}
        clientAuthMethod:
          type: string
          enum: ["", client_secret_basic, client_secret_post, client_secret_basic_unencoded, tls_client_auth]
          description: >-
            belfry extension for OAUTH: whether clientId and clientSecret are sent in the request body (client_secret_post) or in the Authorization header,
            URL-encoded as RFC 6749 says (client_secret_basic) or as they are (client_secret_basic_unencoded). With tls_client_auth only clientId is sent, and
            the client certificate of the profile is the proof (RFC 8705). Absent or empty: in the body, and in the header if the body is rejected.
        refreshToken: {type: string, format: password, maxLength: 16384, description: "OAUTH: when the token endpoint replaces it, the new one is stored automatically."}
        headers: {type: object, maxProperties: 64, description: "belfry extension. CUSTOM: secret headers for every delivery, such as an API key. OAUTH: headers of the token request.", additionalProperties: {type: string, maxLength: 4096}}
    SecurityUpdate:
      description: Every update discards the access tokens of OAUTH settings on all nodes, even an update with no fields.
      type: object
      properties:
        type: {$ref: "#/components/schemas/CredentialsType"}
        hosts: {$ref: "#/components/schemas/CredentialsHosts"}
        credentials:
          description: For the type given, or else for the existing type.
          type: object
          properties:
            username: {type: string, nullable: true, maxLength: 255}
            password: {type: string, nullable: true, format: password, maxLength: 255}
            secretKey: {type: string, format: password, minLength: 1, maxLength: 255}
            algorithm: {$ref: "#/components/schemas/HmacAlgorithm"}
            headerName: {type: string, nullable: true, maxLength: 255}
            encoding: {type: string, nullable: true, enum: ["", hex, base64, null]}
            previousSecretKey: {type: string, nullable: true, format: password, minLength: 1, maxLength: 255}
            previousSecretKeyValidUntil: {type: string, nullable: true, format: date-time, description: "If a new secretKey comes without previousSecretKey, the replaced key becomes the previous one. null removes the previous key."}
            tokenUrl: {type: string, minLength: 1, maxLength: 255}
            grantType: {type: string, minLength: 1, maxLength: 255}
            clientId: {type: string, nullable: true, maxLength: 255}
            clientSecret: {type: string, nullable: true, format: password, maxLength: 255}
            scope: {type: string, nullable: true, maxLength: 255}
            resource: {type: string, nullable: true, maxLength: 255}
            audience: {type: string, nullable: true, maxLength: 255}
            parameters: {type: object, nullable: true, maxProperties: 32, description: The complete set., additionalProperties: {type: string, maxLength: 2048}}
            clientAuthMethod: {type: string, nullable: true, enum: ["", client_secret_basic, client_secret_post, client_secret_basic_unencoded, tls_client_auth, null]}
            refreshToken: {type: string, nullable: true, format: password, maxLength: 16384}
            headers: {type: object, nullable: true, maxProperties: 64, description: The complete set; values that equal the mask are kept., additionalProperties: {type: string, maxLength: 4096}}
    Security:
      type: object
      required: [authId, type, credentials]
      properties:
        authId: {type: string}
        type: {$ref: "#/components/schemas/CredentialsType"}
        hosts: {type: array, description: "belfry extension: the hosts to which the credentials may be sent; absent for any host.", items: {type: string}}
        credentials:
          description: Without reveal=true, the fields password, secretKey, previousSecretKey, clientSecret, refreshToken and the values of headers are shown as the mask ********.
          type: object
          properties:
            username: {type: string}
            password: {type: string}
            secretKey: {type: string}
            algorithm: {$ref: "#/components/schemas/HmacAlgorithm"}
            headerName: {type: string}
            encoding: {type: string, enum: [hex, base64]}
            previousSecretKey: {type: string}
            previousSecretKeyValidUntil: {type: string, format: date-time}
            tokenUrl: {type: string}
            grantType: {type: string}
            clientId: {type: string}
            clientSecret: {type: string}
            scope: {type: string}
            resource: {type: string}
            audience: {type: string}
            parameters: {type: object, additionalProperties: {type: string}}
            clientAuthMethod: {type: string, enum: [client_secret_basic, client_secret_post, client_secret_basic_unencoded, tls_client_auth]}
            refreshToken: {type: string}
            headers: {type: object, additionalProperties: {type: string}}
    SecurityId:
      type: object
      required: [authId]
      properties:
        authId: {type: string}
    SecurityPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Security"}}
        paging: {$ref: "#/components/schemas/Paging"}
    CertificateUpload:
      type: object
      required: [certificateId, certificateContent]
      properties:
        certificateId: {type: string, minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9._~-]+$", description: Follows the rules for ids; status and test are reserved.}
        certificateContent: {type: string, format: base64, description: "Base64 of one PEM or PKCS#12 file of at most 64 KiB with at most 32 certificates, of which at most 10 are the chain. PEM is also accepted without Base64."}
        passphrase: {type: string, format: base64, description: "Base64 of the passphrase of a PKCS#12 file or an encrypted key, at most 1024 bytes."}
    CertificateStatus: {type: string, enum: [PROCESSING, READY, EXPIRED], description: "PROCESSING until every voting node has the certificate, then READY, and EXPIRED after validUntil."}
    Certificate:
      type: object
      required: [certificateId, issuedBy, issuedTo, validFrom, validUntil, certificateStatus, serialNumber]
      properties:
        certificateId: {type: string}
        issuedBy: {type: string, description: "Distinguished name of the issuer, most specific part first."}
        issuedTo: {type: string, description: "Distinguished name of the subject, such as CN=client.shop.example,O=Shop,C=HR."}
        validFrom: {type: integer, format: int64, description: Milliseconds since 1970.}
        validUntil: {type: integer, format: int64, description: Milliseconds since 1970.}
        certificateStatus: {$ref: "#/components/schemas/CertificateStatus"}
        serialNumber: {type: string, description: In decimal.}
        sha256Fingerprint: {type: string, description: "belfry extension: the SHA-256 of the certificate, as openssl x509 -fingerprint -sha256 prints it."}
    CertificateState:
      type: object
      required: [certificateId, status]
      properties:
        certificateId: {type: string}
        status: {$ref: "#/components/schemas/CertificateStatus"}
    CertificateIdOnly:
      type: object
      required: [certificateId]
      properties:
        certificateId: {type: string}
    CertificatePage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Certificate"}}
        paging: {$ref: "#/components/schemas/Paging"}
    CertificateStatePage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/CertificateState"}}
        paging: {$ref: "#/components/schemas/Paging"}
    ConnectionTest:
      type: object
      required: [certificateId, webhookUrl]
      properties:
        certificateId: {$ref: "#/components/schemas/Id"}
        webhookUrl: {type: string, minLength: 1, maxLength: 2048}
        profileId:
          type: string
          description: >-
            The profile whose authorities, TLS versions and timeouts are used. If omitted, the test uses the profiles with this URL: those with this
            certificate, otherwise those with any certificate, otherwise all of them. If their settings differ, each is tested, up to 8, and all must succeed.
    ConnectionTestResult:
      type: object
      required: [certificateId, webhookUrl, result, failReasons]
      properties:
        certificateId: {type: string}
        webhookUrl: {type: string}
        result: {type: string, enum: [SUCCESS, FAIL]}
        failReasons: {type: array, items: {type: string}}
        hint: {type: string, description: "With FAIL, how to fix it. With SUCCESS, additional information, for example that the server did not ask for the certificate."}
    # End of config API: schemas.
    # Own surfaces: schemas.
    ErrorCode: {type: string, enum: [invalid, not_found, already_exists, in_use, unauthorized, forbidden, limit, quota, conflict, changed, too_large, unavailable, unknown_outcome, internal, method_not_allowed, unsupported_media_type]}
    Problem:
      description: An error as defined by RFC 9457.
      type: object
      required: [type, title, status, code]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        detail: {type: string}
        code: {$ref: "#/components/schemas/ErrorCode"}
        errors:
          type: array
          maxItems: 33
          items:
            type: object
            required: [pointer, detail]
            properties:
              pointer: {type: string, description: "JSON pointer into the body, or the name of a parameter."}
              detail: {type: string}
        requestId: {type: string}
        incomplete: {type: boolean, description: "With a 404 for an event or delivery, it may exist all the same; gaps says why."}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the account's history reaches.}
    Paging:
      type: object
      required: [page, size, totalPages, totalResults]
      properties:
        page: {type: integer, format: int32, minimum: 0}
        size: {type: integer, format: int32, minimum: 1, maximum: 100}
        totalPages: {type: integer, format: int32, minimum: 0}
        totalResults: {type: integer, format: int64, minimum: 0}
        nextCursor: {type: string, description: "Only with cursor, and only if there are further pages."}
    Scope: {type: string, enum: ["subscriptions:manage", "subscriptions:read", "security:reveal", "signing:reveal", "events:write", "events:read", "events:test", "events:confirm", "events:resend", "events:erase", "accounts:manage", "audit:read", "admin:accounts", "admin:customers", "admin:events", "admin:cluster"]}
    Scopes: {type: array, uniqueItems: true, items: {$ref: "#/components/schemas/Scope"}}
    Cidrs: {type: array, maxItems: 64, description: Addresses and ranges from which the key can be used; empty for any., items: {type: string, maxLength: 43}}
    SessionRequest:
      type: object
      additionalProperties: false
      required: [username, password]
      properties:
        username: {type: string, minLength: 1}
        password: {type: string, minLength: 1, format: password}
    SignInAttemptRequest:
      type: object
      additionalProperties: false
      properties:
        next: {type: string, maxLength: 1000, description: Where the person wants to go. It is returned with the token.}
    SignInAttempt:
      type: object
      required: [url, state, attempt]
      properties:
        url: {type: string, description: The provider's sign-in page.}
        state: {type: string, description: The value that the provider sends back with its code.}
        attempt: {type: string, description: Valid for ten minutes. Treat it as a password.}
    SignInCode:
      type: object
      additionalProperties: false
      required: [attempt, state, code]
      properties:
        attempt: {type: string, format: password}
        state: {type: string, description: The parameter state of the provider's redirect.}
        code: {type: string, format: password, description: The parameter code of the provider's redirect.}
    SignInSession:
      type: object
      required: [token]
      properties:
        token: {type: string, minLength: 1}
        next: {type: string, description: As given at the beginning.}
    PasswordRequest:
      type: object
      additionalProperties: false
      required: [username, password, newPassword]
      properties:
        username: {type: string, minLength: 1}
        password: {type: string, minLength: 1, format: password, description: The current password.}
        newPassword: {type: string, minLength: 12, maxLength: 128, format: password}
    Caller:
      type: object
      description: Who is making the request. One of keyId, username and portal is present.
      required: [accountId, scopes]
      properties:
        accountId: {type: string, minLength: 1, description: The account that the request is made in.}
        accountName: {type: string, description: Its name; only if Belfry-Account has switched to it.}
        ownAccountId: {type: string, minLength: 1, description: The account of the credentials; only if Belfry-Account has switched to another.}
        keyId: {type: string, minLength: 1}
        username: {type: string, minLength: 1}
        displayName: {type: string, description: Only for a user of the identity provider.}
        scopes: {$ref: "#/components/schemas/Scopes"}
        tokenExpiresAt: {type: string, format: date-time, description: When the token of the request expires; absent with a key or a password.}
        sessionEndsAt: {type: string, format: date-time, description: Until when the session can be extended by renewals; absent with a key or a password.}
        portal: {$ref: "#/components/schemas/PortalSession"}
        routing: {$ref: "#/components/schemas/RoutingMode"}
    PortalSession:
      type: object
      description: The portal link that has opened the session.
      required: [linkId]
      properties:
        linkId: {type: string, minLength: 1}
        accountName: {type: string}
        profileId: {type: string}
        returnUrl: {type: string}
        embedded: {type: boolean}
        theme: {type: string, enum: [LIGHT, DARK, SYSTEM]}
    PortalSessionRequest:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string, format: password, description: The parameter token of the link's URL.}
    PortalLinkRequest:
      type: object
      additionalProperties: false
      properties:
        expiresInSeconds: {type: integer, minimum: 1, maximum: 604800, default: 3600, description: Seconds until the link and its session expire.}
        scopes:
          type: array
          minItems: 1
          description: "What the customer may do. Default: subscriptions:manage, events:read and events:test, and each of signing:reveal and events:resend that the caller can grant."
          items: {type: string, enum: ["subscriptions:manage", "subscriptions:read", "security:reveal", "signing:reveal", "events:write", "events:read", "events:test", "events:confirm", "events:resend", "audit:read"]}
        profileId: {type: string, description: The profile to open first. It does not restrict the session to that profile.}
        returnUrl: {type: string, maxLength: 2048, description: The http or https URL of the portal's link back to your application.}
        createAccount: {type: boolean, default: false, description: "Creates the account if it does not exist, which requires the scope admin:customers. An existing account stays as it is."}
        embedded: {type: boolean, default: false, description: "Shows the portal without header and sidebar, for a frame in your application."}
        theme: {type: string, pattern: "^(LIGHT|DARK|SYSTEM|light|dark|system)?$", description: "LIGHT, DARK or SYSTEM, also in lower case. By default, the customer chooses."}
    PortalLink:
      type: object
      required: [url, linkId, scopes, expiresAt]
      properties:
        url: {type: string, description: For the customer's browser or an iframe. Treat it as a password.}
        linkId: {type: string, minLength: 1}
        scopes: {$ref: "#/components/schemas/Scopes"}
        expiresAt: {type: string, format: date-time}
    RenewedToken:
      type: object
      required: [token, tokenExpiresAt, sessionEndsAt]
      properties:
        token: {type: string, minLength: 1, description: Uses the same scheme as the renewed token.}
        tokenExpiresAt: {type: string, format: date-time}
        sessionEndsAt: {type: string, format: date-time, description: Renewed tokens expire at this time at the latest.}
    Session:
      type: object
      required: [token]
      properties:
        token: {type: string, minLength: 1}
    TokenRequest:
      type: object
      required: [grant_type]
      properties:
        grant_type: {type: string, enum: [client_credentials]}
        client_id: {type: string}
        client_secret: {type: string, format: password}
        scope: {type: string}
    Token:
      type: object
      required: [access_token, token_type, expires_in, scope]
      properties:
        access_token: {type: string, minLength: 1}
        token_type: {type: string, enum: [Bearer]}
        expires_in: {type: integer, minimum: 1, description: Lifetime in seconds.}
        scope: {type: string, description: The scopes of the key.}
    OAuthError:
      type: object
      required: [error]
      properties:
        error: {type: string, enum: [invalid_request, invalid_client, unsupported_grant_type, invalid_scope]}
        error_description: {type: string}
    AccountCreate:
      type: object
      additionalProperties: false
      required: [accountId]
      properties:
        accountId: {type: string, minLength: 1, maxLength: 255, pattern: "^[A-Za-z0-9._~-]+$"}
        name: {type: string, maxLength: 255}
        disabled: {type: boolean}
        payloadRetentionSeconds: {type: integer, format: int64, nullable: true, minimum: 0, maximum: 315360000, description: "How long the history keeps the account's payloads. 0: until they are delivered. Default: as long as their events."}
        routing: {$ref: "#/components/schemas/RoutingMode"}
    AccountUpdate:
      type: object
      additionalProperties: false
      properties:
        accountId: {type: string, description: "Must be the same as in the path, if present."}
        createdAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        updatedAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        name: {type: string, nullable: true, maxLength: 255}
        disabled: {type: boolean, nullable: true}
        payloadRetentionSeconds: {type: integer, format: int64, nullable: true, minimum: 0, maximum: 315360000, description: "How long the history keeps the account's payloads. 0: until they are delivered. null: as long as their events."}
        routing: {$ref: "#/components/schemas/RoutingMode"}
    Account:
      type: object
      required: [accountId, disabled, createdAt, updatedAt]
      properties:
        accountId: {type: string}
        name: {type: string}
        disabled: {type: boolean}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
        payloadRetentionSeconds: {type: integer, format: int64, minimum: 0, description: "How long the history keeps the account's payloads. 0: until they are delivered. Absent: as long as their events."}
        routing: {$ref: "#/components/schemas/RoutingMode"}
    SigningSecret:
      type: object
      additionalProperties: false
      required: [secretKey, inUse]
      properties:
        secretKey: {type: string, description: "The supplied secret, or a generated one in the form of Standard Webhooks: whsec_ and the base64 of the key."}
        previousSecretKey: {type: string, description: "The secret before the last rotation, while it is still used for signing."}
        previousSecretKeyValidUntil: {type: string, format: date-time, description: When the previous secret stops signing.}
        inUse: {type: boolean, description: "False for a profile with HMAC authentication settings and no signing field: their secretKey signs instead."}
        scheme: {type: string, description: "The profile's signing scheme, if it has one."}
        header: {type: string, description: "The profile's name for the signature header, if it has one."}
    SigningSecretRotation:
      type: object
      additionalProperties: false
      properties:
        previousSecretKeyValidUntil: {type: string, nullable: true, format: date-time, description: "When the previous secret stops signing, at most 90 days from now. Default: for 24 hours. With null it stops at once. The schemes github, shopify, twilio and base64 have no overlap and reject a time."}
        secretKey: {type: string, minLength: 1, maxLength: 1024, description: "The next secret. If it is absent, one is generated."}
    SigningSecretRotated:
      type: object
      additionalProperties: false
      properties:
        previousSecretKeyValidUntil: {type: string, format: date-time, description: When the previous secret stops signing; absent if it does not sign any more.}
    Configuration:
      description: The desired configuration of an account.
      type: object
      additionalProperties: false
      properties:
        securitySettings: {type: array, description: "How requests to webhooks are authenticated.", items: {$ref: "#/components/schemas/SecurityCreateFull"}}
        certificates: {type: array, description: "Client certificates for mTLS.", items: {$ref: "#/components/schemas/ConfigurationCertificate"}}
        profiles: {type: array, description: "Where and how to deliver.", items: {$ref: "#/components/schemas/ConfigurationProfile"}}
        subscriptions: {type: array, description: "Which events to deliver.", items: {$ref: "#/components/schemas/ConfigurationSubscription"}}
        channels: {type: array, description: "The platform's channels, for all accounts. Omitted channels are kept.", items: {$ref: "#/components/schemas/ConfigurationChannel"}}
        hideBuiltInChannels: {type: boolean, description: "true hides every built-in channel that is not in channels, except BELFRY, and those that later releases add. false shows them again."}
        defaults: {$ref: "#/components/schemas/ProfileDefaults"}
        routing: {$ref: "#/components/schemas/RoutingMode"}
        prune: {type: array, description: "For these kinds, objects that are not in the body are deleted. Channels, defaults and routing cannot be pruned.", items: {$ref: "#/components/schemas/ConfigurationKind"}}
    Renewal:
      type: object
      additionalProperties: false
      required: [newCertificateId]
      properties:
        newCertificateId: {type: string, minLength: 1, maxLength: 255, description: A certificate that was uploaded before.}
    RenewalResult: {type: string, enum: [SUCCESS, FAIL, UNTESTED], description: "The result of a test, or the worst of several. UNTESTED: the test did not run or did not finish in time."}
    RenewalTest:
      type: object
      required: [result, tests]
      properties:
        result: {$ref: "#/components/schemas/RenewalResult"}
        tests: {type: array, description: Failures first., items: {$ref: "#/components/schemas/RenewalConnection"}}
    RenewalConnection:
      type: object
      required: [webhookUrl, profileIds, result, failReasons]
      properties:
        webhookUrl: {type: string}
        profileIds: {type: array, items: {type: string}, description: The profiles that this test covers.}
        result: {$ref: "#/components/schemas/RenewalResult"}
        failReasons: {type: array, items: {type: string}}
        hint: {type: string, description: How to fix it.}
    MovedProfiles:
      type: object
      required: [profileIds, remaining]
      properties:
        profileIds: {type: array, items: {type: string}, description: The profiles that were given the new certificate.}
        remaining: {type: integer, description: "How many profiles began to use the old certificate meanwhile, and still do. Repeat the renewal for them."}
    ConfigurationKind: {type: string, enum: [securitySettings, certificates, profiles, subscriptions, channels, defaults, routing, hideBuiltInChannels]}
    ConfigurationChannel:
      type: object
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 64}
        description: {type: string, maxLength: 10000}
        hidden: {type: boolean, description: "The channel works, but the console and the portal do not offer it."}
        archived: {type: boolean, description: Archives all event types. Not for built-in channels.}
        events: {type: array, description: "All declared event types; others are deleted. If omitted, the stored ones are kept.", items: {$ref: "#/components/schemas/EventType"}}
        merge: {type: boolean, description: "Keeps the fields and event types that are omitted, as PATCH does."}
        remove: {type: array, description: "With merge, the names of event types to delete.", items: {type: string}}
        builtIn: {type: boolean, description: "For INSTAGRAM: true extends the built-in channel, and false replaces it with your own. If omitted, declaring event types replaces it, unless it has subscriptions or was extended. Other channels ignore it."}
    ConfigurationCertificate:
      type: object
      required: [certificateId]
      properties:
        certificateId: {$ref: "#/components/schemas/Id"}
        certificateContent: {type: string, format: base64, description: "Base64 of one PEM or PKCS#12 file with the certificate and its key. Omit it for a certificate that exists."}
        passphrase: {type: string, format: base64, description: "Base64 of the passphrase of an encrypted key."}
    ConfigurationProfile:
      allOf:
        - {$ref: "#/components/schemas/ProfileCreate"}
        - type: object
          properties:
            security: {$ref: "#/components/schemas/SecurityId"}
    ConfigurationSubscription:
      allOf:
        - {$ref: "#/components/schemas/SubscriptionUpdate"}
        - type: object
          required: [channel, subscriptionId]
          properties:
            channel: {$ref: "#/components/schemas/Channel"}
            subscriptionId: {$ref: "#/components/schemas/Id"}
            allowArchived: {type: boolean, description: "Accepts an archived channel or event type, to move a subscription from another cluster. It is not stored."}
    Endpoint:
      type: object
      required: [profile, subscriptions, totalSubscriptions]
      properties:
        profile: {$ref: "#/components/schemas/Profile"}
        subscriptions: {type: array, description: "Newest first, and at most 1,000.", items: {$ref: "#/components/schemas/ChannelSubscription"}}
        totalSubscriptions: {type: integer}
    EndpointUpdate:
      type: object
      additionalProperties: false
      properties:
        totalSubscriptions: {type: integer, description: "Ignored, so that a response can be sent back."}
        profile: {$ref: "#/components/schemas/ProfileUpdate"}
        subscriptions: {type: array, maxItems: 1000, description: "Subscriptions to create or replace. Each must name this profile, and none may exist with another one.", items: {$ref: "#/components/schemas/ConfigurationSubscription"}}
        remove:
          type: array
          maxItems: 1000
          description: Subscriptions to delete. Those that the profile does not have are ignored.
          items: {type: object, required: [channel, subscriptionId], properties: {channel: {$ref: "#/components/schemas/Channel"}, subscriptionId: {$ref: "#/components/schemas/Id"}}}
    ConfigurationChanges:
      type: object
      additionalProperties: false
      required: [changes]
      properties:
        changes:
          type: array
          items:
            type: object
            additionalProperties: false
            required: [action, kind, id]
            properties:
              action: {type: string, enum: [create, update, delete]}
              kind: {$ref: "#/components/schemas/ConfigurationKind"}
              channel: {type: string, description: The channel of a subscription.}
              id: {type: string}
              droppedDeliveries: {type: integer, description: "How many pending deliveries a deletion drops; absent if none. One that loses its subscription and its profile counts for the profile."}
              droppedMore: {type: boolean, description: "Too many deliveries are pending to count them all, so the deletion may drop more."}
              members:
                type: array
                description: >-
                  What an update changes, and which defaults a new profile takes. For a channel, events.added, events.changed, events.archived and
                  events.removed have the names of event types in after.
                items:
                  type: object
                  additionalProperties: false
                  required: [member]
                  properties:
                    member: {type: string, description: "Its path, such as webhook.notifyUrl."}
                    before: {description: The value before; absent if there was none.}
                    after: {description: The new value; absent if there is none.}
                    secret: {type: boolean, description: "The changed field is a secret, so its values are not shown."}
    QuotaLimit: {type: integer, nullable: true, minimum: 0, maximum: 100000000, description: "The object that GET returns is accepted too, and sets its limit unless that is an unchanged default."}
    Quota:
      type: object
      required: [limit, used, default]
      properties:
        limit: {type: integer}
        used: {type: integer, description: How many objects exist.}
        default: {type: boolean, description: "Whether the limit is the default of the cluster or built in, rather than set for this account."}
        note: {type: string, description: Explains what it means that usage exceeds the quota.}
    QuotaDefault:
      type: object
      required: [limit, default]
      properties:
        limit: {type: integer, description: The limit for accounts without a quota of their own.}
        default: {type: boolean, description: Whether the limit is the built-in default.}
    AccountQuotasUpdate:
      type: object
      additionalProperties: false
      properties:
        subscriptions: {$ref: "#/components/schemas/QuotaLimit"}
        profiles: {$ref: "#/components/schemas/QuotaLimit"}
        securitySettings: {$ref: "#/components/schemas/QuotaLimit"}
        certificates: {$ref: "#/components/schemas/QuotaLimit"}
        keys: {$ref: "#/components/schemas/QuotaLimit"}
        users: {$ref: "#/components/schemas/QuotaLimit"}
    ClusterQuotasUpdate:
      type: object
      additionalProperties: false
      properties:
        accounts: {$ref: "#/components/schemas/QuotaLimit"}
        subscriptions: {$ref: "#/components/schemas/QuotaLimit"}
        profiles: {$ref: "#/components/schemas/QuotaLimit"}
        securitySettings: {$ref: "#/components/schemas/QuotaLimit"}
        certificates: {$ref: "#/components/schemas/QuotaLimit"}
        keys: {$ref: "#/components/schemas/QuotaLimit"}
        users: {$ref: "#/components/schemas/QuotaLimit"}
    AccountQuotas:
      type: object
      required: [subscriptions, profiles, securitySettings, certificates, keys, users]
      properties:
        subscriptions: {$ref: "#/components/schemas/Quota"}
        profiles: {$ref: "#/components/schemas/Quota"}
        securitySettings: {$ref: "#/components/schemas/Quota"}
        certificates: {$ref: "#/components/schemas/Quota"}
        keys: {$ref: "#/components/schemas/Quota"}
        users: {$ref: "#/components/schemas/Quota"}
    ProfileDefaults:
      description: The values that a new profile takes for the fields that it does not set, and the routing of a new account.
      type: object
      properties:
        signing:
          type: object
          properties:
            scheme: {type: string, description: "standard, svix, stripe, github, shopify, twilio, base64 or polar."}
            header: {type: string, maxLength: 255, description: Another name for the signature header. It applies to profiles with this scheme.}
        retry: {$ref: "#/components/schemas/Retry"}
        userAgent: {type: string, maxLength: 255, description: "The User-Agent of webhook requests, token requests and connection tests."}
        headerPrefix: {type: string, minLength: 1, maxLength: 64, description: "Replaces Belfry- in the names of the headers that describe a request, and ends with a dash. NONE omits these headers."}
        routing: {$ref: "#/components/schemas/RoutingMode"}
        disableAfterDays: {type: integer, minimum: 0, maximum: 365, description: "Disables a profile that has been failing for so many days, as a 410 does. It also applies to existing profiles. Time in which belfry could not send does not count. Omitted or 0: never."}
    ClusterQuotas:
      type: object
      required: [accounts, subscriptions, profiles, securitySettings, certificates, keys, users]
      properties:
        accounts: {$ref: "#/components/schemas/Quota"}
        subscriptions: {$ref: "#/components/schemas/QuotaDefault"}
        profiles: {$ref: "#/components/schemas/QuotaDefault"}
        securitySettings: {$ref: "#/components/schemas/QuotaDefault"}
        certificates: {$ref: "#/components/schemas/QuotaDefault"}
        keys: {$ref: "#/components/schemas/QuotaDefault"}
        users: {$ref: "#/components/schemas/QuotaDefault"}
    KeyCreate:
      type: object
      additionalProperties: false
      required: [scopes]
      properties:
        name: {type: string, maxLength: 255}
        scopes: {$ref: "#/components/schemas/Scopes"}
        expiresAt: {type: string, format: date-time, description: Must be in the future; absent for never.}
        cidrs: {$ref: "#/components/schemas/Cidrs"}
        disabled: {type: boolean}
        requestRate: {type: integer, format: int32, minimum: 0, maximum: 10000000, description: "Maximum number of requests per second that each node accepts with this key; absent or 0 for the default of --key-request-rate. Without admin:accounts it is at most that default and the rate that the operator gave the caller."}
    KeyUpdate:
      type: object
      additionalProperties: false
      properties:
        accountId: {type: string, description: "Must be the same as in the path, if present."}
        keyId: {type: string, description: "Must be the same as in the path, if present."}
        createdBy: {type: string, description: "Ignored, so that a response can be sent back."}
        createdByName: {type: string, description: "Ignored, so that a response can be sent back."}
        createdAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        updatedAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        name: {type: string, nullable: true, maxLength: 255}
        scopes: {type: array, nullable: true, uniqueItems: true, items: {$ref: "#/components/schemas/Scope"}}
        expiresAt: {type: string, nullable: true, format: date-time}
        cidrs: {type: array, nullable: true, maxItems: 64, items: {type: string, maxLength: 43}}
        disabled: {type: boolean, nullable: true}
        requestRate: {type: integer, nullable: true, format: int32, minimum: 0, maximum: 10000000, description: "Maximum number of requests per second that each node accepts with this key; null or 0 for the default of --key-request-rate. Raising it above that default, or above the rate that the operator gave the key, requires admin:accounts."}
    Key:
      type: object
      required: [keyId, accountId, scopes, cidrs, disabled, createdAt, updatedAt]
      properties:
        keyId: {type: string}
        accountId: {type: string}
        name: {type: string}
        scopes: {$ref: "#/components/schemas/Scopes"}
        expiresAt: {type: string, format: date-time}
        cidrs: {$ref: "#/components/schemas/Cidrs"}
        disabled: {type: boolean}
        requestRate: {type: integer, format: int32, description: "Maximum number of requests per second that each node accepts with this key, if it has a limit of its own."}
        createdBy: {type: string, description: "Who created the key, like the actor of an audit record. Absent for a key from release 0.4 or earlier."}
        createdByName: {type: string, description: "The creator's display name, if they are a user of the identity provider."}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
    KeyCreated:
      type: object
      required: [keyId, accountId, scopes, cidrs, disabled, createdAt, updatedAt, key]
      properties:
        keyId: {type: string}
        accountId: {type: string}
        name: {type: string}
        scopes: {$ref: "#/components/schemas/Scopes"}
        expiresAt: {type: string, format: date-time}
        cidrs: {$ref: "#/components/schemas/Cidrs"}
        disabled: {type: boolean}
        requestRate: {type: integer, format: int32, description: "Maximum number of requests per second that each node accepts with this key, if it has a limit of its own."}
        createdBy: {type: string, description: "Who created the key, like the actor of an audit record. Absent for a key from release 0.4 or earlier."}
        createdByName: {type: string, description: "The creator's display name, if they are a user of the identity provider."}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
        key: {type: string, minLength: 16, description: The secret; shown only in this response.}
    UserCreate:
      type: object
      additionalProperties: false
      required: [username, password, scopes]
      properties:
        username: {type: string, minLength: 1, maxLength: 255, pattern: "^[^:]+$"}
        password: {type: string, format: password, minLength: 12, maxLength: 128}
        scopes: {$ref: "#/components/schemas/Scopes"}
        disabled: {type: boolean}
    UserUpdate:
      type: object
      additionalProperties: false
      properties:
        accountId: {type: string, description: "Must be the same as in the path, if present."}
        username: {type: string, description: "Must be the same as in the path, if present."}
        displayName: {type: string, description: "Ignored, so that a response can be sent back."}
        issuer: {type: string, description: "Ignored, so that a response can be sent back."}
        createdAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        updatedAt: {type: string, format: date-time, description: "Ignored, so that a response can be sent back."}
        password: {type: string, format: password, minLength: 12, maxLength: 128}
        scopes: {type: array, nullable: true, uniqueItems: true, items: {$ref: "#/components/schemas/Scope"}}
        disabled: {type: boolean, nullable: true}
    User:
      type: object
      required: [username, accountId, scopes, disabled, createdAt, updatedAt]
      properties:
        username: {type: string}
        displayName: {type: string, description: The email address or name that the identity provider gave at the last sign-in.}
        issuer: {type: string, description: "The identity provider through which the user signs in. Such a user has no password, and gets their scopes from its rules."}
        accountId: {type: string}
        scopes: {$ref: "#/components/schemas/Scopes"}
        disabled: {type: boolean}
        createdAt: {type: string, format: date-time}
        updatedAt: {type: string, format: date-time}
    AuditRecord:
      type: object
      required: [index, at, actor, action, object]
      properties:
        index: {type: integer, minimum: 0, description: Number of the record in the account's log; later records have higher numbers. Records written by release 0.1 have gaps between their numbers.}
        at: {type: string, format: date-time}
        actor: {type: string, description: "key:<id>, user:<name>, portal:<link> or system."}
        actorName: {type: string, description: "The actor's display name, if they are a user of the identity provider."}
        actorFrom: {type: string, description: Client address of the request.}
        requestId: {type: string}
        action: {type: string, description: "The action, such as profile.update."}
        object: {type: string, description: Id of the object.}
        changes: {type: array, description: The fields whose values changed; none if something was only read., items: {$ref: "#/components/schemas/AuditChange"}}
        moreChanges: {type: boolean, description: There were more changes than are listed.}
        accountDeletedAt: {type: string, format: date-time, description: When the account of the record was deleted. Absent for the account that has the id now.}
    AuditChange:
      type: object
      required: [object, member]
      properties:
        object: {type: string, description: "Kind and id of the object that the field belongs to, such as profile orders."}
        member: {type: string}
        before: {type: string, description: "The old value as text, objects and lists as JSON, truncated to 200 characters; secrets are dots. Absent if there was none."}
        after: {type: string, description: The new value in the same form. Absent if there is none.}
    Nodes:
      type: object
      required: [nodes]
      properties:
        nodes:
          type: array
          items:
            type: object
            required: [nodeId, apiAddress, peerAddress, role, voter, live, draining, appliedIndex]
            properties:
              nodeId: {type: string}
              apiAddress: {type: string}
              peerAddress: {type: string, description: Empty if another node now has this node's former address and the new one is unknown.}
              role: {type: string, enum: [LEADER, FOLLOWER]}
              voter: {type: boolean}
              live: {type: boolean}
              draining: {type: boolean, description: The node is drained or about to shut down.}
              appliedIndex: {type: integer, minimum: 0}
    ClusterHealth:
      type: object
      required: [at, nodes, unreachableNodes]
      properties:
        at: {type: string, format: date-time, description: Time on the node that collected the responses.}
        nodes: {type: array, items: {$ref: "#/components/schemas/NodeHealth"}}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
        history: {$ref: "#/components/schemas/HistoryHealth"}
        backups: {$ref: "#/components/schemas/BackupHealth"}
    BackupHealth:
      type: object
      description: The scheduled backups. The cluster has the report with the newest one. Absent without a schedule.
      required: [intervalSeconds, overdue]
      properties:
        intervalSeconds: {type: number, minimum: 0, description: Time between two backups.}
        lastAt: {type: string, format: date-time, description: When the last backup that was verified and stored began. Absent if there is none.}
        overdue: {type: boolean, description: The next backup is more than an hour late.}
    HistoryHealth:
      type: object
      description: Whether a node can be replaced without losing history. The cluster has the worst state that a node reports. Absent for a node that runs an earlier version.
      required: [state, uncopiedBytes]
      properties:
        state: {type: string, enum: [COPIED, COPYING, WAITING, NO_COPIES], description: "COPIED: all history is on two nodes, so any one node can be replaced. COPYING: some is on one node only. WAITING: a member has not reported what it has. NO_COPIES: the cluster has one node, or a node that runs an earlier version."}
        uncopiedBytes: {type: integer, minimum: 0, description: "History that is on one node only. A node counts its own, the cluster that of all nodes."}
        waitingFor: {type: array, items: {type: string}, description: Members that have not reported.}
    NodeHealth:
      type: object
      required: [nodeId, version, at, startedAt, uptimeSeconds, ready, draining, partitions, groups, disk]
      properties:
        nodeId: {type: string}
        version: {type: string}
        at: {type: string, format: date-time}
        startedAt: {type: string, format: date-time}
        uptimeSeconds: {type: number, minimum: 0}
        ready: {type: boolean}
        notReady: {type: string, description: Why the node is not ready.}
        warnings: {type: array, items: {type: string}, description: "What the node cannot do although it is ready: accept events because its disk is nearly full, or open connections because it has no file descriptors left or its egress proxy is unavailable. Also names the limits that hold its deliveries or events back."}
        draining: {type: boolean}
        partitions: {type: integer, minimum: 0, description: "Number of partitions that the node owns, according to itself."}
        clockOffsetMs: {type: number, description: How far the node's clock is ahead of the clock of the node that collected the responses. Absent for that node itself.}
        clockErrorMs: {type: number, minimum: 0, description: Maximum error of the offset.}
        groups: {type: array, items: {$ref: "#/components/schemas/GroupHealth"}}
        disk: {$ref: "#/components/schemas/DiskHealth"}
        certificates: {type: array, items: {$ref: "#/components/schemas/CertificateHealth"}, description: Certificates that the node uses. Absent if there are none or the node runs an earlier version.}
        kept: {type: array, items: {$ref: "#/components/schemas/KeptHealth"}, description: How long data with a retention time is kept. Absent if the node runs an earlier version.}
        history: {$ref: "#/components/schemas/HistoryHealth"}
        backups: {$ref: "#/components/schemas/BackupHealth"}
    KeptHealth:
      type: object
      required: [what, promisedSeconds, seconds]
      properties:
        what: {type: string, enum: [eventIds, deadLetters, attempts], description: "eventIds: how long a repeated eventId is recognised."}
        promisedSeconds: {type: number, minimum: 0, description: The configured retention.}
        seconds: {type: number, minimum: 0, description: The retention at the moment; shorter than configured while there is not enough room.}
    CertificateHealth:
      type: object
      required: [use, subject, notAfter, endsSoon]
      properties:
        use: {type: string, enum: [peer, peerAuthority, api], description: "peer: presented to other nodes. peerAuthority: the CA that signed the peer certificate. api: presented to clients."}
        subject: {type: string}
        notAfter: {type: string, format: date-time, description: "When the certificate, or the first one in its chain, expires."}
        endsSoon: {type: boolean, description: The certificate is due for renewal.}
        problem: {type: string, description: Why others reject the certificate.}
    GroupHealth:
      type: object
      required: [group, role, term, lastIndex, commitIndex, appliedIndex, snapshotIndex]
      properties:
        group: {type: string, description: Name of the raft group.}
        role: {type: string, enum: [LEADER, FOLLOWER, CANDIDATE]}
        leader: {type: string, description: Absent if no leader is known.}
        term: {type: integer, minimum: 0}
        lastIndex: {type: integer, minimum: 0, description: Last entry in the node's log.}
        commitIndex: {type: integer, minimum: 0, description: Last entry that the node knows to be committed.}
        appliedIndex: {type: integer, minimum: 0, description: Last entry applied to the node's state.}
        snapshotIndex: {type: integer, minimum: 0, description: Last entry in the node's newest snapshot.}
        lag: {type: integer, minimum: 0, description: "Entries that are committed according to the leader, but not yet applied here. Absent if the leader did not respond."}
        leaderContactMs: {type: number, minimum: 0, description: "Time since the last contact with the leader or, on the leader, with a quorum. Absent if there was none."}
    DiskHealth:
      type: object
      required: [totalBytes, freeBytes, minFreeBytes, raftBytes, configBytes, outboxBytes, attemptsBytes, otherBytes]
      properties:
        totalBytes: {type: integer, minimum: 0, description: Size of the file system.}
        freeBytes: {type: integer, minimum: 0}
        minFreeBytes: {type: integer, minimum: 0, description: "With less free space, the node accepts no events."}
        raftBytes: {type: integer, minimum: 0, description: Raft logs and snapshots.}
        configBytes: {type: integer, minimum: 0, description: The configuration.}
        outboxBytes: {type: integer, minimum: 0, description: "Pending deliveries, dead letters and event ids."}
        attemptsBytes: {type: integer, minimum: 0, description: The attempt log.}
        otherBytes: {type: integer, minimum: 0}
        error: {type: string, description: Why disk usage is unknown or incomplete.}
    EventHealth:
      type: object
      required: [at, failing, degraded, pending, webhooks, refusals, truncated, unreachableNodes]
      properties:
        at: {type: string, format: date-time}
        failing: {type: integer, description: "Webhooks that are FAILING, listed or not."}
        degraded: {type: integer, description: "Webhooks that are DEGRADED, listed or not."}
        disabled: {type: integer, description: "Profiles that belfry has disabled, listed or not. Absent if there are none."}
        pending: {type: integer, description: All pending deliveries.}
        webhooks: {type: array, items: {$ref: "#/components/schemas/WebhookHealth"}, description: "Sorted by trouble, then by pending and dead deliveries."}
        refusals: {type: array, items: {$ref: "#/components/schemas/Refusal"}, description: "One entry per account, most requests first."}
        rejections: {type: array, items: {$ref: "#/components/schemas/Rejection"}, description: "One entry per account and fault, the most events first; absent if there are none."}
        unmatched: {type: array, items: {$ref: "#/components/schemas/Unmatching"}, description: "Kinds of events that have stopped matching, the most events first; absent if there are none."}
        truncated: {type: boolean, description: One of the lists may be incomplete.}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes whose latest attempts and rejected requests are missing.}
        plainHttp: {type: integer, description: "Profiles with the trouble PLAIN_HTTP, listed or not. Absent if there are none."}
        expiredCertificates: {type: integer, description: "Expired client certificates that profiles of the caller's account use. Absent if there are none, or without subscriptions:read."}
        expiringCertificates: {type: integer, description: The same for those that expire within 30 days.}
        drill: {type: boolean, description: "The cluster was restored for practice, and sends nothing. Absent otherwise."}
    WebhookHealth:
      type: object
      required: [accountId, profileId, trouble, pending, dead]
      properties:
        accountId: {type: string}
        accountName: {type: string}
        profileId: {type: string, description: Empty for all URLs that came with events.}
        trouble: {type: string, enum: [DISABLED, FAILING, PLAIN_HTTP, DEGRADED, BACKLOG, PAUSED], description: "PLAIN_HTTP: the service requires HTTPS, and deliveries stay pending; see remedy. DISABLED and PAUSED: the profile is disabled or paused; profiles that a person disabled are listed last. Pending deliveries of a disabled account also count as PAUSED. FAILING: it keeps failing, from destination.failing until destination.recovered. DEGRADED: some deliveries are scheduled for a retry or have failed permanently and are not recovered. BACKLOG: nothing failed, but deliveries have waited for a minute, or for 25 hours in a pull profile."}
        pending: {type: integer}
        dead: {type: integer, description: "Deliveries that failed permanently in the last five minutes, or all that a profile has missed while belfry has it disabled."}
        waitingSince: {type: string, format: date-time, description: When the oldest pending delivery was accepted or replayed.}
        channel: {type: string, description: Taken from the oldest pending delivery.}
        event: {type: string, description: Taken from the oldest pending delivery.}
        lastSuccessAt: {type: string, format: date-time, description: Absent if no attempt of the last hour is known to have succeeded.}
        disabledBy: {type: string, description: "Who disabled the profile; system for belfry."}
        disabledAt: {type: string, format: date-time}
        accountDisabled: {type: boolean, description: Nothing is delivered until the account is enabled. Absent if it is enabled.}
        disabledReason: {type: string, description: "Why belfry disabled the profile. Absent if a person did, and then its new events are skipped."}
        remedy: {type: string, description: "Which http URL of the profile must be changed, because the service requires HTTPS. Absent if none."}
    Unmatching:
      type: object
      description: "Events of one channel and name that used to match a subscription, but no longer do: an unusually long run of at least 3 has matched none. Listed until one matches again, for up to an hour after the last one and a day in total."
      required: [accountId, channel, event, events, since, lastAt, lastMatchAt]
      properties:
        accountId: {type: string}
        accountName: {type: string}
        channel: {type: string}
        event: {type: string}
        events: {type: integer, description: Number of events that matched no subscription.}
        since: {type: string, format: date-time, description: The first of them.}
        lastAt: {type: string, format: date-time, description: The latest of them.}
        lastMatchAt: {type: string, format: date-time}
    Refusal:
      type: object
      description: Requests with events that returned 429 or 503. The entry expires five minutes after the last one.
      required: [accountId, requests, since, lastAt, code, reason]
      properties:
        accountId: {type: string, description: "Empty for accounts beyond the 1,000 that a node tracks separately."}
        accountName: {type: string}
        requests: {type: integer}
        since: {type: string, format: date-time}
        lastAt: {type: string, format: date-time}
        code: {type: string, description: The error code of the last one.}
        reason: {type: string, description: The error text of the last one.}
    Rejection:
      type: object
      description: Events that were rejected for good, with strict or lenient handling. The entry expires five minutes after the last one.
      required: [accountId, reason, events, since, lastAt]
      properties:
        accountId: {type: string, description: "The account of the events, or of the credentials if they may not post for it or it does not exist. Empty beyond the 1,000 entries that a node tracks separately."}
        accountName: {type: string}
        field: {type: string, description: A JSON pointer into the event.}
        reason: {type: string}
        events: {type: integer, description: A request that could not be taken apart counts as one.}
        since: {type: string, format: date-time}
        lastAt: {type: string, format: date-time}
        channel: {type: string, description: "As the last one was posted; it may not exist."}
        event: {type: string, description: "As the last one was posted; it may not exist."}
        postedFor: {type: string, description: "The account that the last one named, if that is not accountId."}
    DestinationStates:
      type: object
      required: [destinations, unreachableNodes]
      properties:
        destinations: {type: array, items: {$ref: "#/components/schemas/DestinationState"}}
        activity:
          type: array
          description: The last delivery and the last failed request of each profile, including profiles with no pending deliveries.
          items:
            type: object
            required: [profileId]
            properties:
              profileId: {type: string}
              lastDeliveredAt: {type: string, format: date-time}
              lastFailedAt: {type: string, format: date-time}
              failingSince: {type: string, format: date-time, description: The first failed request since the last success. Present while the webhook is failing.}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond; missing entries may be theirs.}
    DestinationState:
      type: object
      required: [profileId, nodeId, partition, breaker, failedInRow, unansweredInRow, gone, disabled, window, windowSize, inFlight, queued, throttled]
      properties:
        profileId: {type: string}
        nodeId: {type: string, description: The node that delivers to this destination.}
        partition: {type: integer, minimum: 0}
        breaker: {type: string, enum: [closed, open, half-open], description: "open: nothing is sent before breakerUntil. half-open: one request at a time probes the webhook."}
        breakerUntil: {type: string, format: date-time}
        failedInRow: {type: integer, minimum: 0, description: "Failed attempts since the last success, as far as the circuit breaker of this node has counted them."}
        unansweredInRow: {type: integer, minimum: 0, description: The most recent of these that got no response at all.}
        heldUntil: {type: string, format: date-time, description: The webhook asked for no requests before this time (Retry-After).}
        gone: {type: boolean, description: The endpoint returned 410.}
        disabled: {type: boolean, description: The profile is disabled.}
        paused: {type: boolean, description: The profile is paused. Absent if it is not.}
        window: {type: integer, minimum: 0, description: Maximum number of requests in flight at the moment.}
        windowSize: {type: integer, minimum: 0, description: Maximum number of requests in flight that the profile allows.}
        inFlight: {type: integer, minimum: 0}
        queued: {type: integer, minimum: 0, description: Deliveries read into the queue; more may be pending.}
        rateLimit: {type: integer, minimum: 0, description: Requests per second. Absent if unlimited.}
        throttled: {type: boolean, description: The rate limit would delay a request at the moment.}
        pending: {type: integer, minimum: 0, description: "Pending deliveries, including those in flight. Absent if there are none."}
        incident:
          type: object
          description: Present if the last attempt failed. All fields except since describe the last attempt.
          required: [since, at, outcome]
          properties:
            since: {type: string, format: date-time, description: "The first failed attempt since the last success, also across restarts, takeovers and changes of the URL. While the webhook is failing, it equals failingSince in activity."}
            at: {type: string, format: date-time}
            url: {type: string}
            outcome: {type: string}
            statusCode: {type: integer}
            errorClass: {type: string}
            error: {type: string}
            response: {type: string, maxLength: 200, description: "The beginning of the response, with secrets masked."}
        blocked:
          type: object
          description: Why nothing is being sent at the moment. Absent if nothing holds requests back or nothing is pending.
          required: [reason, since]
          properties:
            reason:
              type: string
              enum: [account-disabled, disabled, paused, plain-http, awaiting-poll, gone, retry-after, unauthorized, proxy-down, circuit-open, window-full, no-slot, retry-scheduled, other-group, config-behind, first-requests, rate-limit, storage-failure]
              description: >-
                account-disabled: the account is disabled. disabled: the profile is disabled. paused: the profile is paused. awaiting-poll: the receiver of a
                pull profile has to poll and confirm. gone: the endpoint returned 410. retry-after: the webhook asked for a pause. unauthorized: the webhook
                rejects every access token. proxy-down: the outgoing proxy of the service is unavailable; no attempts are used.
                circuit-open: too many attempts failed; one request at a time probes the webhook. window-full: the maximum number of
                requests is in flight. no-slot: the node is sending as many requests of this kind as it can. retry-scheduled: all pending deliveries are
                scheduled for a retry. other-group: ordered deliveries wait for those in another event group. config-behind: the node does not yet have the
                configuration with which the events were matched. first-requests: requests to endpoints that have not responded yet are spread out. rate-limit:
                the profile's rate limit is reached. storage-failure: the node cannot read the pending deliveries. plain-http: the service requires HTTPS, and the
                webhook or its token endpoint has an http URL; no attempts are used.
            since: {type: string, format: date-time}
            until: {type: string, format: date-time, description: "When the next request starts, which is not before a delivery is due. Absent if no time is known."}
    EventGroupsUpdate:
      type: object
      additionalProperties: false
      required: [count]
      properties:
        count: {type: integer, minimum: 1, maximum: 8, description: The number of event groups. It cannot be lowered.}
    EventGroups:
      type: object
      required: [count, maxCount, groups]
      properties:
        count: {type: integer, minimum: 1}
        maxCount: {type: integer, minimum: 1, description: How many event groups a cluster may have.}
        groups:
          type: array
          items:
            type: object
            required: [group, changing, pending, deadLetters]
            properties:
              group: {type: string, description: Its name in the health of nodes and in digests and metrics.}
              leader: {type: string, description: Id of the node that leads it. Absent while none is known.}
              changing: {type: boolean, description: It has not switched to the current number of groups yet.}
              pending: {type: integer, minimum: 0, description: Pending deliveries.}
              deadLetters: {type: integer, minimum: 0}
    ClusterDigests:
      type: object
      required: [digests, unreachableNodes]
      properties:
        digests:
          type: array
          items:
            type: object
            required: [nodeId, group, index]
            properties:
              nodeId: {type: string}
              group: {type: string, enum: [config, events, events-0, events-1, events-2, events-3, events-4, events-5, events-6, events-7]}
              index: {type: integer, minimum: 0, description: Index of the last command applied to the state.}
              sha256: {type: string, description: The digest in hex.}
              error: {type: string, description: Why there is no digest.}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
    MasterKeys:
      type: object
      required: [inUse, nodes, unreachableNodes, accounts, damagedAccounts]
      properties:
        inUse: {type: integer, minimum: 0, description: Number of the master key that encrypts the data keys of new accounts.}
        nodes:
          type: array
          items:
            type: object
            required: [nodeId, keys]
            properties:
              nodeId: {type: string}
              keys:
                type: array
                items:
                  type: object
                  required: [number, check]
                  properties:
                    number: {type: integer, minimum: 1}
                    check: {type: string, description: Check value in hex; the same only for identical keys.}
              problem: {type: string, description: Why the node does not use the current contents of its master key file.}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
        accounts:
          type: array
          description: Number of accounts that need each key.
          items:
            type: object
            required: [number, accounts]
            properties:
              number: {type: integer, minimum: 1}
              accounts: {type: integer, minimum: 1}
        damagedAccounts: {type: array, maxItems: 20, items: {type: string}, description: Accounts whose data key cannot be decrypted.}
    JoinToken:
      type: object
      additionalProperties: false
      required: [tokenId, createdAt, createdBy, expiresAt]
      properties:
        tokenId: {type: string}
        token: {type: string, description: The token itself. Returned only when it is created.}
        createdAt: {type: string, format: date-time}
        createdBy: {type: string}
        expiresAt: {type: string, format: date-time}
        usedBy: {type: string, description: Node that has joined with it.}
    Partitions:
      type: object
      required: [partitions]
      properties:
        partitions:
          type: array
          items:
            type: object
            required: [partition, owner, epoch]
            properties:
              partition: {type: integer, minimum: 0}
              owner: {type: string}
              epoch: {type: integer, minimum: 0}
    EventIn:
      type: object
      additionalProperties: false
      required: [channel, event, payload] # built-in names
      properties:
        eventId: {type: string, nullable: true, minLength: 1, maxLength: 255, description: Chosen by the client; posting the same id again returns the first receipt.}
        accountId: {type: string, nullable: true, maxLength: 255, description: "The account that the event belongs to. An account other than the caller's requires the scope admin:events; other callers get a 400. The default is the account that the request names or else that of the credentials."}
        channel: {type: string, minLength: 1, maxLength: 255, description: "A channel of the catalogue, except BELFRY, which is reserved for events from belfry itself. It may be omitted if exactly one of the platform's own channels has the event."}
        event: {type: string, minLength: 1, maxLength: 255, description: An event of the channel that is not archived.}
        format: {type: string, nullable: true, maxLength: 255}
        applicationId: {type: string, nullable: true, maxLength: 255}
        entityId: {type: string, nullable: true, maxLength: 255}
        callsConfigurationId: {type: string, nullable: true, maxLength: 255}
        resource: {type: string, nullable: true, maxLength: 255}
        user: {type: string, nullable: true, maxLength: 255}
        occurredAt: {type: string, nullable: true, format: date-time}
        orderingKey: {type: string, nullable: true, maxLength: 255}
        webhook:
          type: object
          nullable: true
          additionalProperties: false
          properties:
            url: {type: string, nullable: true, maxLength: 2048, description: Deliver to this URL instead of the matching subscriptions.}
            contentType: {type: string, nullable: true, maxLength: 255, description: Like webhook.contentType of a profile.}
            notify: {type: boolean, nullable: true, description: false delivers nothing.}
        payload: {type: object, additionalProperties: true, description: The content to deliver.}
    CloudEvent:
      description: An event in the JSON format of CloudEvents 1.0, with data or data_base64.
      type: object
      required: [specversion, id, source, type]
      properties:
        specversion: {type: string, enum: ["1.0"]}
        id: {type: string, minLength: 1, maxLength: 255}
        source: {type: string, minLength: 1, maxLength: 2048, format: uri-reference}
        type: {type: string, description: "Channel and event, such as SMS.DELIVERY, or the name of an event that exactly one of the platform's own channels has, such as invoice.paid."}
        subject: {type: string, nullable: true, description: Becomes the resource unless the extension resource is set.}
        time: {type: string, nullable: true, format: date-time}
        datacontenttype: {type: string, nullable: true, description: application/json or a type ending in +json.}
        data: {type: object, additionalProperties: true, nullable: true, description: The content to deliver.}
        data_base64: {type: string, nullable: true, description: The data as Base64; it must decode to a JSON object.}
        accountid: {allOf: [{$ref: "#/components/schemas/CloudEventAttribute"}], description: "The account that the event belongs to. Without the scope admin:events it is ignored; a key of the account default is rejected if it names another existing account."}
        applicationid: {$ref: "#/components/schemas/CloudEventAttribute"}
        entityid: {$ref: "#/components/schemas/CloudEventAttribute"}
        callsconfigurationid: {$ref: "#/components/schemas/CloudEventAttribute"}
        resource: {$ref: "#/components/schemas/CloudEventAttribute"}
        user: {$ref: "#/components/schemas/CloudEventAttribute"}
        format: {$ref: "#/components/schemas/CloudEventAttribute"}
        orderingkey: {$ref: "#/components/schemas/CloudEventAttribute"}
        partitionkey: {$ref: "#/components/schemas/CloudEventAttribute"}
    CloudEventAttribute:
      description: An extension attribute; text, a number or a boolean.
      oneOf: [{type: string, nullable: true}, {type: integer}, {type: boolean}]
    Receipts:
      type: object
      required: [events]
      properties:
        events:
          type: array
          items:
            type: object
            required: [eventId, status, deliveries]
            properties:
              eventId: {type: string, description: Empty for a rejected event without a valid id.}
              status: {type: string, enum: [ACCEPTED, DUPLICATE, REJECTED], description: REJECTED only with lenient handling.}
              deliveries: {type: integer, minimum: 0}
              conflict: {type: boolean, description: "The eventId belongs to another event, and this one was not accepted."}
              tooLarge: {type: boolean, description: The event was rejected for its size.}
              field: {type: string, description: "A JSON pointer into a rejected event; absent if the event as a whole is wrong."}
              reason: {type: string, description: What is wrong with a rejected event.}
    EventRecord:
      type: object
      required: [eventId, channel, event, payload, deliveries]
      properties:
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        format: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        callsConfigurationId: {type: string}
        resource: {type: string}
        user: {type: string}
        occurredAt: {type: string, format: date-time}
        receivedAt: {type: string, format: date-time}
        counted: {type: boolean, description: "Requests with this event include counts next to results, such as messageCount and pendingMessageCount."}
        declared: {type: boolean, description: The event's type is one that the platform has declared.}
        batched: {type: boolean, description: "Its declared type was batched when the event was accepted, so it is sent in a results array."}
        revisedXml: {type: boolean, description: "The event has an XML form that release 0.3 did not send: a Zalo or Instagram report, or an RCS capability check."}
        erased: {type: boolean, description: "An erasure or the account's payload retention has removed the payload, which is shown as an empty object, and all searchable fields except the id. The event cannot be resent."}
        cloudEventId: {type: string, description: "The id of a CloudEvent whose eventId is a hash, because source and id are too long."}
        orderingKey: {type: string}
        webhook:
          type: object
          properties:
            url: {type: string}
            contentType: {type: string}
            notify: {type: boolean}
        payload: {type: object, additionalProperties: true}
        idReused: {type: boolean, description: Other events have had this id; the parameter acceptedAt selects one.}
        unreachableNodes: {type: array, items: {type: string}}
        incomplete: {type: boolean, description: The result may lack events or attempts; gaps says why.}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the account's history reaches.}
        acceptedAt: {type: string, format: date-time, description: When the event was accepted.}
        unmatched:
          type: object
          description: Why the event has no deliveries. Such an event is kept for a day.
          required: [nodeId, subscriptions]
          properties:
            nodeId: {type: string, description: The node that accepted the event.}
            subscriptions: {type: array, maxItems: 500, description: "The current subscriptions to the event's channel. One that was created or changed after the event says so in its first reason. Empty if webhook.notify is false.", items: {$ref: "#/components/schemas/UnmatchedSubscription"}}
            more: {type: boolean, description: The channel has more subscriptions.}
        deliveries: {type: array, items: {$ref: "#/components/schemas/Delivery"}}
    Delivery:
      type: object
      required: [deliveryId, url, status, attempts]
      properties:
        deliveryId: {type: string}
        profileId: {type: string}
        subscriptionIds: {type: array, items: {type: string}}
        outrankedSubscriptionIds: {type: array, items: {type: string}, description: "Subscriptions of the profile that matched but lost in their groups, or that its catch-up or recovery was not for. They keep the delivery if the winners are deleted; a resend then names one of them in subscriptionIds too."}
        url: {type: string}
        status: {$ref: "#/components/schemas/DeliveryStatus"}
        outcomeUnknown: {type: boolean, description: "The delivery is no longer pending, and the history lacks its outcome. Its status is DROPPED, but it may have been delivered and can be resent."}
        reason: {type: string, description: "Why there is no further attempt: the profile or its subscriptions were deleted, the delivery waited too long, or its destination had too many pending deliveries. Also says if its last attempt or its outcome is missing from the history."}
        waitReason: {type: string, description: "Why a pending delivery is held: its account is disabled, or its profile is disabled or paused."}
        nextAttemptAt: {type: string, format: date-time, description: "When the retry is due, or when the profile's circuit breaker or a Retry-After lets it go. Absent if no attempt is scheduled."}
        attempts: {type: array, items: {$ref: "#/components/schemas/Attempt"}}
        filterErrors: {type: object, additionalProperties: {type: string}, description: "By subscription id, why its filter could not be evaluated and let the event pass. Shown until the subscription is changed."}
    Attempt:
      type: object
      required: [attempt, at, durationMs, outcome, nodeId]
      properties:
        attempt: {type: integer, minimum: 1, description: "The attempt number. When a rejected batch is split, its requests share one number."}
        at: {type: string, format: date-time}
        durationMs: {type: integer, minimum: 0}
        timing: {allOf: [{$ref: "#/components/schemas/Timing"}], description: Duration of each phase in milliseconds; absent if nothing was sent.}
        statusCode: {type: integer}
        outcome: {type: string}
        errorClass: {type: string, description: The phase in which the attempt failed.}
        error: {type: string}
        response: {type: string, description: "The first KiB of the response body, with invalid UTF-8 replaced and secrets masked."}
        requestHeaders: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/HeaderField"}, description: "Request headers by name, except Host and Content-Length, which HTTP adds. Credentials are shown as ***, signatures in full. At most 4 KiB; absent if nothing was sent, and in the tail."}
        responseHeaders: {type: array, maxItems: 64, items: {$ref: "#/components/schemas/HeaderField"}, description: "Response headers by name, with secrets masked, at most 4 KiB; of a successful response only the shortest, within 64 bytes. Absent in the tail."}
        headersCut: {type: boolean, description: Some headers are missing because there were too many or they were too long.}
        nodeId: {type: string}
        webhookId: {type: string}
    SentBody:
      type: object
      required: [attempt, webhookId, body]
      properties:
        attempt: {type: integer, minimum: 1}
        webhookId: {type: string}
        body: {type: string, description: Its UTF-8 bytes are those that were signed.}
    HeaderField:
      type: object
      required: [name, value]
      properties:
        name: {type: string}
        value: {type: string}
    DeliveryStatus: {type: string, enum: [PENDING, RETRYING, DELIVERED, DEAD, DROPPED]}
    EventWebhook:
      type: object
      properties:
        url: {type: string}
        contentType: {type: string}
        notify: {type: boolean}
    Gap:
      description: A period of which events or attempts may be missing, by the time at which the events were accepted.
      type: object
      required: [reason, to]
      properties:
        reason: {type: string, description: "UNREACHABLE (nodes did not respond; try again), EXPIRED, UNMATCHED_EXPIRED (in a catch-up; events without deliveries are kept for less time), NO_ROOM (removed early to free up space), RESTORED (the cluster was restored from a backup), DROPPED (never stored), DAMAGED, MIGRATING or LOST (in a node failure). A replay also has RETENTION, NOT_KEPT and, during an upgrade, ERASED for what it skips."}
        from: {type: string, format: date-time, description: Absent if the period has no known start.}
        to: {type: string, format: date-time}
    EventList:
      type: object
      required: [events]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/EventSummary"}}
        nextCursor: {type: string, description: Cursor of the next page.}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
        incomplete: {type: boolean, description: The result may lack events or attempts; gaps says why.}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the account's history reaches.}
    SearchResults:
      type: object
      required: [objects, events]
      properties:
        objects: {type: array, items: {$ref: "#/components/schemas/FoundObject"}}
        events: {type: array, items: {$ref: "#/components/schemas/FoundEvent"}}
        more: {type: array, items: {type: string}, description: "Kinds that may have more results; event stands for events."}
        unreachableNodes: {type: array, items: {type: string}}
        incomplete: {type: boolean, description: The result may lack events or attempts; gaps says why.}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the account's history reaches.}
    FoundObject:
      type: object
      required: [kind, id]
      properties:
        kind: {type: string, description: "account, subscription, profile, security, certificate, key, user, replay, dead-letter or node."}
        accountId: {type: string, description: Absent for a node.}
        id: {type: string}
        channel: {type: string, description: The channel of a subscription.}
        name: {type: string}
        url: {type: string, description: The webhook URL of a profile.}
    FoundEvent:
      type: object
      required: [accountId, event]
      properties:
        accountId: {type: string}
        event: {$ref: "#/components/schemas/EventSummary"}
    EventSummary:
      type: object
      required: [eventId, channel, event, deliveries]
      properties:
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        format: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        callsConfigurationId: {type: string}
        resource: {type: string}
        user: {type: string}
        occurredAt: {type: string, format: date-time}
        receivedAt: {type: string, format: date-time}
        counted: {type: boolean, description: "Requests with this event include counts next to results, such as messageCount and pendingMessageCount."}
        declared: {type: boolean, description: The event's type is one that the platform has declared.}
        batched: {type: boolean, description: "Its declared type was batched when the event was accepted, so it is sent in a results array."}
        revisedXml: {type: boolean, description: "The event has an XML form that release 0.3 did not send: a Zalo or Instagram report, or an RCS capability check."}
        erased: {type: boolean, description: An erasure or the account's payload retention has removed the payload and all searchable fields except the id.}
        cloudEventId: {type: string, description: "The id of a CloudEvent whose eventId is a hash, because source and id are too long."}
        orderingKey: {type: string}
        webhook: {$ref: "#/components/schemas/EventWebhook"}
        acceptedAt: {type: string, format: date-time, description: When the event was accepted.}
        deliveries: {type: array, items: {$ref: "#/components/schemas/DeliverySummary"}}
        idReused: {type: boolean, description: "Other events have had this id, so pass acceptedAt to read this one."}
    DeliverySummary:
      type: object
      required: [deliveryId, url, status, attempts]
      properties:
        deliveryId: {type: string}
        profileId: {type: string}
        subscriptionIds: {type: array, items: {type: string}}
        url: {type: string}
        status: {$ref: "#/components/schemas/DeliveryStatus"}
        outcomeUnknown: {type: boolean, description: "The delivery is no longer pending, and the history lacks its outcome. Its status is DROPPED, but it may have been delivered and can be resent."}
        attempts: {type: integer, minimum: 0}
        lastStatusCode: {type: integer}
        lastOutcome: {type: string}
        nextAttemptAt: {type: string, format: date-time, description: "When the retry is due, or when the profile's circuit breaker or a Retry-After lets it go. Absent if no attempt is scheduled."}
    DeadLetterList:
      type: object
      required: [deadLetters]
      properties:
        deadLetters: {type: array, items: {$ref: "#/components/schemas/DeadLetterSummary"}}
        nextCursor: {type: string, description: Cursor of the next page.}
        incomplete: {type: boolean, description: "The node could not catch up with the others, and may lack dead letters."}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
    DeadLetterSummary:
      type: object
      required: [deliveryId, acceptedAt, deadAt, attempts, failure, event]
      properties:
        deliveryId: {type: string}
        profileId: {type: string}
        subscriptionIds: {type: array, items: {type: string}}
        outrankedSubscriptionIds: {type: array, items: {type: string}, description: "Subscriptions of the profile that matched but lost in their groups, or that its catch-up or recovery was not for. They keep the delivery if the winners are deleted; a resend then names one of them in subscriptionIds too."}
        url: {type: string, description: The webhook.url that was given with the event.}
        acceptedAt: {type: string, format: date-time}
        deadAt: {type: string, format: date-time, description: When the delivery became a dead letter.}
        attempts: {type: integer, minimum: 0}
        failure: {$ref: "#/components/schemas/Failure"}
        unwanted: {type: string, description: "Why a replay would drop the delivery instead of sending it: its profile or subscriptions were deleted. Absent if it would be sent."}
        event: {$ref: "#/components/schemas/BareEvent"}
    DeadLetter:
      type: object
      required: [deliveryId, acceptedAt, deadAt, attempts, failure, event]
      properties:
        deliveryId: {type: string}
        profileId: {type: string}
        subscriptionIds: {type: array, items: {type: string}}
        outrankedSubscriptionIds: {type: array, items: {type: string}, description: "Subscriptions of the profile that matched but lost in their groups, or that its catch-up or recovery was not for. They keep the delivery if the winners are deleted; a resend then names one of them in subscriptionIds too."}
        url: {type: string, description: The webhook.url that was given with the event.}
        acceptedAt: {type: string, format: date-time}
        deadAt: {type: string, format: date-time, description: When the delivery became a dead letter.}
        attempts: {type: integer, minimum: 0}
        failure: {$ref: "#/components/schemas/Failure"}
        unwanted: {type: string, description: "Why a replay would drop the delivery instead of sending it: its profile or subscriptions were deleted. Absent if it would be sent."}
        event: {$ref: "#/components/schemas/WholeEvent"}
    Failure:
      type: object
      required: [outcome]
      properties:
        outcome: {type: string, description: "The result of the last attempt; or expired, if the delivery waited too long; or overflow, if its destination already had too many pending deliveries; or disabled, if belfry had disabled its profile."}
        statusCode: {type: integer}
        error: {type: string}
    BareEvent:
      type: object
      required: [eventId, channel, event]
      properties:
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        format: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        callsConfigurationId: {type: string}
        resource: {type: string}
        user: {type: string}
        occurredAt: {type: string, format: date-time}
        receivedAt: {type: string, format: date-time}
        counted: {type: boolean, description: "Requests with this event include counts next to results, such as messageCount and pendingMessageCount."}
        declared: {type: boolean, description: The event's type is one that the platform has declared.}
        batched: {type: boolean, description: "Its declared type was batched when the event was accepted, so it is sent in a results array."}
        revisedXml: {type: boolean, description: "The event has an XML form that release 0.3 did not send: a Zalo or Instagram report, or an RCS capability check."}
        cloudEventId: {type: string, description: "The id of a CloudEvent whose eventId is a hash, because source and id are too long."}
        orderingKey: {type: string}
        webhook: {$ref: "#/components/schemas/EventWebhook"}
    WholeEvent:
      type: object
      required: [eventId, channel, event, payload]
      properties:
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        format: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        callsConfigurationId: {type: string}
        resource: {type: string}
        user: {type: string}
        occurredAt: {type: string, format: date-time}
        receivedAt: {type: string, format: date-time}
        counted: {type: boolean, description: "Requests with this event include counts next to results, such as messageCount and pendingMessageCount."}
        declared: {type: boolean, description: The event's type is one that the platform has declared.}
        batched: {type: boolean, description: "Its declared type was batched when the event was accepted, so it is sent in a results array."}
        revisedXml: {type: boolean, description: "The event has an XML form that release 0.3 did not send: a Zalo or Instagram report, or an RCS capability check."}
        cloudEventId: {type: string, description: "The id of a CloudEvent whose eventId is a hash, because source and id are too long."}
        orderingKey: {type: string}
        webhook: {$ref: "#/components/schemas/EventWebhook"}
        payload: {type: object, additionalProperties: true}
    DeliveryRef:
      type: object
      required: [deliveryId]
      properties:
        deliveryId: {type: string}
    DeadFilter:
      type: object
      additionalProperties: false
      properties:
        profileId: {type: string, nullable: true, maxLength: 255}
        channel: {type: string, nullable: true, maxLength: 255}
        event: {type: string, nullable: true, maxLength: 255}
        eventId: {type: string, nullable: true, maxLength: 255}
        from: {type: string, nullable: true, format: date-time, description: Only deliveries that became dead letters at or after this time.}
        to: {type: string, nullable: true, format: date-time, description: Only deliveries that became dead letters before this time.}
        status: {type: string, nullable: true, pattern: "^(DEAD|PENDING|RETRYING|DELIVERED|UNDELIVERED|ANY)?$", description: "DEAD (the default), PENDING, RETRYING, DELIVERED, UNDELIVERED (the first three) or ANY (all four). With any status except DEAD, from and to apply to the time at which the event was accepted. With a status, a profileId that does not exist is rejected."}
        subscriptionId: {type: string, nullable: true, maxLength: 255, description: "Makes the replay a catch-up of this subscription. Requires channel and from, and excludes status. from and to apply to the time at which the event was accepted."}
        recover: {type: boolean, nullable: true, description: "True in the filter of a recovery. It cannot be set here: use POST /events/1/profiles/{profileId}/recover."}
    Resent:
      type: object
      required: [deliveryId, eventId, previousStatus]
      properties:
        deliveryId: {type: string}
        eventId: {type: string}
        previousStatus: {type: string, enum: [PENDING, RETRYING, DELIVERED, DEAD, DROPPED], description: "DROPPED only if the outcome of the delivery was unknown."}
    RetryStarted:
      type: object
      required: [pending]
      properties:
        pending: {type: integer, minimum: 0, description: Pending deliveries to the endpoint.}
    ErasureRequest:
      type: object
      additionalProperties: false
      description: Exactly one of the fields is required; only searches and values can be combined, with up to 1000 terms together.
      properties:
        eventId: {type: string, minLength: 1, maxLength: 255, description: "The id of an event, or the id that a CloudEvent was posted with."}
        search: {type: string, minLength: 1, maxLength: 255, description: "A complete phone number or email address. It is looked for in whole payloads, stored encrypted until the job is done, and never returned."}
        value: {type: string, minLength: 6, maxLength: 255, description: "An id that is a whole JSON value, ordering key or URL segment. It is kept secret like search."}
        searches: {type: array, minItems: 1, maxItems: 1000, items: {type: string, minLength: 1, maxLength: 255}, description: Several terms like search. An event that has any of them is erased.}
        values: {type: array, minItems: 1, maxItems: 1000, items: {type: string, minLength: 6, maxLength: 255}, description: Several terms like value. An event that has any of them is erased.}
        before: {type: string, format: date-time, description: All events accepted before this time. A future time means now.}
    Erasure:
      type: object
      required: [erasureId, state, kind, events, createdAt, createdBy]
      properties:
        erasureId: {type: string}
        state: {$ref: "#/components/schemas/ErasureState"}
        kind: {$ref: "#/components/schemas/ErasureKind"}
        accountId: {type: string, description: The account whose events it covers.}
        terms: {type: integer, minimum: 1, description: "How many phone numbers, addresses and values an erasure of kind SEARCH has."}
        eventId: {type: string}
        deletedAccountId: {type: string, description: The account whose deletion started the erasure.}
        before: {type: string, format: date-time, description: It covers events accepted before this time.}
        events: {type: integer, minimum: 0, description: How many events it has erased so far.}
        estimated: {type: boolean, description: "There are over 100000 events, so their number is an estimate."}
        waitingFor: {type: array, items: {type: string}, description: The nodes that have not finished.}
        unreachableNodes: {type: array, items: {type: string}, description: Those of them that do not respond. The job waits until they are back or removed.}
        problems: {type: array, items: {type: string}, description: "Why it does not advance, or has failed."}
        createdAt: {type: string, format: date-time}
        createdBy: {type: string}
        finishedAt: {type: string, format: date-time}
    ErasureState: {type: string, enum: [RUNNING, DONE, FAILED], x-enum-varnames: [ErasureRunning, ErasureDone, ErasureFailed], description: DONE means that no file of any node holds the erased data.}
    ErasureKind: {type: string, enum: [EVENT, SEARCH, BEFORE, ACCOUNT], x-enum-varnames: [ErasureOfEvent, ErasureOfSearch, ErasureOfBefore, ErasureOfAccount]}
    ErasurePreview:
      type: object
      required: [events, before]
      properties:
        events: {type: integer, minimum: 0, description: How many events would be erased.}
        estimated: {type: boolean, description: "There are over 100000 events, so their number is an estimate."}
        before: {type: string, format: date-time}
        accountId: {type: string, description: The account whose events were counted.}
        matches: {type: array, maxItems: 5, items: {$ref: "#/components/schemas/ErasureMatch"}, description: "The newest of the events, for a caller with events:read."}
        unreachableNodes: {type: array, items: {type: string}, description: "Nodes that did not respond in time, and may have more events."}
        termCounts:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/ErasureTermCount"}
          description: >-
            One entry for each search and then for each value, in the order of the request. With unreachableNodes the counts may be too low. Absent if a
            node runs an earlier version and cannot tell.
    ErasureTermCount:
      type: object
      required: [events]
      properties:
        events: {type: integer, minimum: 0, description: How many events contain the term. An event with several terms counts for each.}
        estimated: {type: boolean, description: "The number is an estimate, which it can be above 1000."}
    ErasureMatch:
      type: object
      required: [eventId, channel, event, acceptedAt]
      properties:
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        acceptedAt: {type: string, format: date-time}
    ErasurePage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Erasure"}}
        paging: {$ref: "#/components/schemas/Paging"}
    ReplayRequest:
      type: object
      additionalProperties: false
      properties:
        filter: {type: object, nullable: true, allOf: [{$ref: "#/components/schemas/DeadFilter"}], description: Filters; all fields given must match.}
        rate: {type: integer, nullable: true, minimum: 1, maximum: 10000, default: 100, description: Maximum number of deliveries per second.}
        all: {type: boolean, nullable: true, description: "true instead of a filter: replay every dead letter."}
    ReplayJob:
      type: object
      required: [replayId, filter, rate, state, createdAt, createdBy, total, replayed]
      properties:
        replayId: {type: string}
        filter: {$ref: "#/components/schemas/DeadFilter"}
        rate: {type: integer, minimum: 1}
        state: {type: string, enum: [RUNNING, DONE, CANCELLED]}
        createdAt: {type: string, format: date-time}
        createdBy: {type: string}
        finishedAt: {type: string, format: date-time}
        total: {type: integer, minimum: 0}
        replayed: {type: integer, minimum: 0}
        incomplete: {type: boolean, description: "Part of the history was missing, so events may have been left out; gaps says why."}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        reason: {type: string, description: Why a catch-up or a recovery was cancelled automatically.}
        skipped: {$ref: "#/components/schemas/ReplaySkipped"}
        mayRepeat: {type: boolean, description: "The history cannot tell whether some of the events were sent, so receivers may get them twice."}
        waitReason: {type: string, description: Why a running job does not advance.}
        recovered: {$ref: "#/components/schemas/Recovered"}
    Recovered:
      type: object
      description: The events that a recovery has queued so far. Their sum is replayed.
      required: [failed, waiting, neverSent]
      properties:
        failed: {type: integer, minimum: 0, description: "Events that were given up, even if a limit has deleted their dead letters."}
        waiting: {type: integer, minimum: 0, description: Events that are pending or retrying.}
        neverSent: {type: integer, minimum: 0, description: "Events that the profile's subscriptions match now, and that neither it nor a rival in their group has got."}
    RecoveryRequest:
      type: object
      additionalProperties: false
      required: [from]
      properties:
        from: {type: string, format: date-time, description: "Selects the events that were accepted or given up at or after this time. Waiting events are always selected."}
        sinceCreation: {type: boolean, nullable: true, default: false, description: "Moves a from that is before the profile's creation to that time. The receiver may have got older events through another profile."}
        to: {type: string, nullable: true, format: date-time, description: Leaves out the events that were accepted at or after this time.}
        rate: {type: integer, nullable: true, minimum: 1, maximum: 10000, default: 100, description: "Maximum number of events per second, not counting the waiting ones."}
    RecoveryCount:
      type: object
      required: [failed, waiting, neverSent, count, unrecoverable]
      properties:
        failed: {type: integer, minimum: 0, description: "Events that were given up, even if a limit has deleted their dead letters."}
        waiting: {type: integer, minimum: 0, description: Events that are pending or retrying.}
        neverSent: {type: integer, minimum: 0, description: "Events that the profile's subscriptions match now, and that have no delivery to it."}
        from: {type: string, format: date-time, description: "With sinceCreation: the time since which the events were counted."}
        count: {type: integer, minimum: 0, description: "The sum of these three, which a recovery would send."}
        unrecoverable: {type: integer, minimum: 0, description: Missed events whose payloads are gone; skipped says why.}
        skipped: {$ref: "#/components/schemas/ReplaySkipped"}
        earlier: {type: integer, minimum: 0, description: Dead letters that an earlier from would include.}
        more: {type: boolean, description: "Counting was stopped early, so there may be more."}
        mayRepeat: {type: boolean, description: "The history cannot tell whether some of the events were sent, so the endpoint may get them twice."}
        incomplete: {type: boolean, description: The count may lack events; gaps says why.}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the history reaches.}
    ReplaySkipped:
      type: object
      description: Deliveries or events that match, and are left out because they cannot be sent.
      properties:
        retention: {type: integer, minimum: 0, description: Older than the account's payload retention.}
        erased: {type: integer, minimum: 0, description: Removed by an erasure.}
        notKept: {type: integer, minimum: 0, description: "Not kept, for example a dead letter that was removed at the limit."}
        deleted: {type: integer, minimum: 0, description: "Deliveries whose profile or subscriptions were deleted or replaced."}
    ReplayCount:
      type: object
      required: [count]
      properties:
        count: {type: integer, minimum: 0, description: Number of deliveries that would be sent.}
        more: {type: boolean, description: "Counting was stopped early, so there may be more."}
        alreadySent: {type: integer, minimum: 0, description: "Number of matching events that a catch-up leaves out because they have a delivered, pending or dead delivery to the profile."}
        skipped: {$ref: "#/components/schemas/ReplaySkipped"}
        mayRepeat: {type: boolean, description: "The history cannot tell whether some of the events were sent, so receivers may get them twice."}
        incomplete: {type: boolean, description: The count may lack events; gaps says why.}
        gaps: {type: array, items: {$ref: "#/components/schemas/Gap"}}
        historyFrom: {type: string, format: date-time, description: How far back the history reaches.}
    ReplayList:
      type: object
      required: [replays]
      properties:
        replays: {type: array, maxItems: 100, items: {$ref: "#/components/schemas/ReplayJob"}}
    TailEntry:
      type: object
      required: [kind, at, nodeId, eventId, channel, event]
      properties:
        kind: {type: string, enum: [accepted, attempt]}
        at: {type: string, format: date-time}
        nodeId: {type: string}
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        resource: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        user: {type: string}
        orderingKey: {type: string}
        deliveries: {type: integer, minimum: 0, description: Number of deliveries of an accepted event.}
        deliveryId: {type: string}
        profileId: {type: string}
        subscriptionIds: {type: array, items: {type: string}}
        status: {$ref: "#/components/schemas/DeliveryStatus"}
        attempt: {$ref: "#/components/schemas/Attempt"}
    MatchRequest:
      description: An event as it would be posted; the payload is optional.
      type: object
      additionalProperties: false
      required: [channel, event] # built-in names
      properties:
        eventId: {type: string, nullable: true, minLength: 1, maxLength: 255, description: Chosen by the client; posting the same id again returns the first receipt.}
        accountId: {type: string, nullable: true, maxLength: 255, description: "The account that the event belongs to. An account other than the caller's requires the scope admin:events; other callers get a 400. The default is the account that the request names or else that of the credentials."}
        channel: {type: string, minLength: 1, maxLength: 255, description: "A channel of the catalogue, except BELFRY, which is reserved for events from belfry itself. It may be omitted if exactly one of the platform's own channels has the event."}
        event: {type: string, minLength: 1, maxLength: 255, description: An event of the channel that is not archived.}
        format: {type: string, nullable: true, maxLength: 255}
        applicationId: {type: string, nullable: true, maxLength: 255}
        entityId: {type: string, nullable: true, maxLength: 255}
        callsConfigurationId: {type: string, nullable: true, maxLength: 255}
        resource: {type: string, nullable: true, maxLength: 255}
        user: {type: string, nullable: true, maxLength: 255}
        occurredAt: {type: string, nullable: true, format: date-time}
        orderingKey: {type: string, nullable: true, maxLength: 255}
        webhook:
          type: object
          nullable: true
          additionalProperties: false
          properties:
            url: {type: string, nullable: true, maxLength: 2048, description: Deliver to this URL instead of the matching subscriptions.}
            contentType: {type: string, nullable: true, maxLength: 255, description: Like webhook.contentType of a profile.}
            notify: {type: boolean, nullable: true, description: false delivers nothing.}
        payload: {type: object, additionalProperties: true, nullable: true}
    EvaluateRequest:
      type: object
      properties:
        filter: {type: string, maxLength: 4096, description: As in a subscription. Required unless there is a transform.}
        transform: {type: string, maxLength: 4096, description: As in a profile.}
        eventId: {type: string, description: Only this event.}
        channel: {type: string, description: Only events of this channel.}
        event: {type: string, description: Only events with this name.}
        profileId: {type: string, description: Only events that went to this profile.}
    Evaluations:
      type: object
      required: [results]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Evaluation"}}
        webhookIdSuffix: {type: string, description: The suffix of the webhook-id of every request that uses this transform.}
    Evaluation:
      type: object
      required: [passes]
      properties:
        eventId: {type: string, description: Absent for a sample.}
        channel: {type: string}
        event: {type: string}
        passes: {type: boolean, description: Whether the filter lets the event pass.}
        reason: {type: string, description: Why the filter excludes the event.}
        filterError: {type: string, description: Why the filter could not be evaluated. The event passes.}
        payload: {description: The output of the transform for an event that passes.}
        transformError: {type: string, description: Why the transform failed.}
    MatchReport:
      type: object
      required: [matched, unmatched, more]
      properties:
        matched: {type: array, items: {$ref: "#/components/schemas/MatchedSubscription"}}
        unmatched: {type: array, maxItems: 500, items: {$ref: "#/components/schemas/UnmatchedSubscription"}}
        more: {type: boolean, description: There are more subscriptions that do not match.}
    MatchedSubscription:
      type: object
      required: [subscriptionId, profileId]
      properties:
        subscriptionId: {type: string}
        profileId: {type: string}
        note: {type: string, description: What would delay the delivery.}
    UnmatchedSubscription:
      type: object
      required: [subscriptionId, profileId, reasons]
      properties:
        subscriptionId: {type: string}
        profileId: {type: string}
        reasons: {type: array, items: {type: string}, description: Why the subscription does not match.}
        lostTo: {type: string, description: "If the subscription matches too: the one of its group that gets the event instead."}
        matchesNow: {type: boolean, description: "In the record of an event: the subscription matches it now, so a catch-up would send it."}
    PollPage:
      type: object
      required: [events, cursor]
      properties:
        events: {type: array, items: {$ref: "#/components/schemas/PolledEvent"}}
        cursor: {type: string, description: Covers these events and those of all earlier pages. It is valid on every node for as long as the profile exists.}
    PolledEvent:
      type: object
      required: [deliveryId, acceptedAt, eventId, channel, event, payload]
      properties:
        deliveryId: {type: string, description: Stays the same when the event is returned again.}
        subscriptionIds: {type: array, items: {type: string}}
        eventId: {type: string}
        channel: {type: string}
        event: {type: string}
        format: {type: string}
        applicationId: {type: string}
        entityId: {type: string}
        callsConfigurationId: {type: string}
        resource: {type: string}
        user: {type: string}
        orderingKey: {type: string}
        occurredAt: {type: string, format: date-time}
        receivedAt: {type: string, format: date-time}
        counted: {type: boolean, description: "Requests with this event include counts next to results, such as messageCount and pendingMessageCount."}
        declared: {type: boolean, description: The event's type is one that the platform has declared.}
        batched: {type: boolean, description: "Its declared type was batched when the event was accepted, so it is sent in a results array."}
        revisedXml: {type: boolean, description: "The event has an XML form that release 0.3 did not send: a Zalo or Instagram report, or an RCS capability check."}
        cloudEventId: {type: string, description: "The id of a CloudEvent whose eventId is a hash, because source and id are too long."}
        acceptedAt: {type: string, format: date-time}
        webhook: {type: object, additionalProperties: true, description: As it was posted with the event.}
        payload: {description: "The payload, or the output of the profile's transform."}
        request:
          description: With signed=true. The signature is made with the signing secret of the profile; its headers and credentials are not included.
          type: object
          required: [headers, body]
          properties:
            headers: {type: object, additionalProperties: {type: string}}
            body: {type: string}
    ConfirmRequest:
      type: object
      additionalProperties: false
      required: [cursor]
      properties:
        cursor: {type: string, minLength: 1, description: The cursor of a poll of this profile.}
    Confirmation:
      type: object
      required: [confirmed]
      properties:
        confirmed: {type: integer, description: How many of the events had not been confirmed before. It can be too low if the request took seconds.}
    TestRequest:
      type: object
      additionalProperties: false
      required: [channel, event]
      properties:
        channel: {$ref: "#/components/schemas/Channel"}
        event: {type: string, minLength: 1, maxLength: 255, description: An event of the channel.}
    TestReport:
      type: object
      required: [attempt, url, payload]
      properties:
        attempt: {$ref: "#/components/schemas/Attempt"}
        url: {type: string}
        body: {type: string, description: "The whole body, byte for byte as it was signed; absent if there was none."}
        payload: {description: What was sent; null if nothing could be sent., oneOf: [{type: object, nullable: true, additionalProperties: true}, {type: array, items: {}}, {type: string}]}
    Stats:
      type: object
      required: [from, to, total, profiles, profilesFound, profilesTotal]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        total: {$ref: "#/components/schemas/ProfileStats"}
        profiles: {type: array, items: {$ref: "#/components/schemas/ProfileStats"}}
        profilesFound: {type: integer, minimum: 0, description: Number of profiles that match profileId and search.}
        profilesTotal: {type: integer, minimum: 0, description: Number of profiles with statistics.}
        accounts: {type: array, items: {$ref: "#/components/schemas/AccountStats"}, description: With allAccounts. Deleted accounts count only in total.}
        accountsFound: {type: integer, minimum: 0, description: Number of accounts that match search; omitted if 0.}
        accountsTotal: {type: integer, minimum: 0, description: Number of accounts with statistics; omitted if 0.}
        incompleteBefore: {type: string, format: date-time, description: "Figures before this time may be missing, for example after an upgrade or a restore."}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
    ProfileStats:
      type: object
      required: [profileId, attempts, outcomes, delivered, retried, dead, dropped, ratePerSecond, successRate, backlog]
      properties:
        profileId: {type: string}
        attempts: {type: integer, minimum: 0, description: Number of requests; a batch counts as one.}
        outcomes: {type: object, additionalProperties: {type: integer, minimum: 0}, description: Number of attempts by outcome.}
        delivered: {type: integer, minimum: 0}
        retried: {type: integer, minimum: 0, description: Deliveries that will be retried after a failed attempt.}
        dead: {type: integer, minimum: 0}
        dropped: {type: integer, minimum: 0}
        ratePerSecond: {type: number, minimum: 0}
        successRate: {type: number, nullable: true, minimum: 0, maximum: 1, description: Share of successful attempts; null if there were none.}
        latencyMs: {$ref: "#/components/schemas/Quantile"}
        backlog: {type: integer, minimum: 0, description: Number of pending deliveries.}
        deadLetters: {type: integer, minimum: 0, description: "Number of dead letters that are held now, however old; omitted if 0. dead counts only those that died in the window."}
        oldestPendingAt: {type: string, format: date-time}
        lastDeliveredAt: {type: string, format: date-time, description: "The last delivery, even if it was before the window."}
        failingSince: {type: string, format: date-time, description: "The first failed attempt since the last success, while the webhook is failing. In the total of an account, the earliest of its profiles."}
    AccountStats:
      type: object
      required: [accountId, accepted, total]
      properties:
        accountId: {type: string}
        accountName: {type: string}
        accepted: {type: integer, minimum: 0, description: Accepted events.}
        total: {$ref: "#/components/schemas/ProfileStats"}
    Series:
      type: object
      required: [from, to, stepSeconds, points]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        stepSeconds: {type: integer, minimum: 1, description: Length of the interval that each point covers.}
        points: {type: array, items: {$ref: "#/components/schemas/SeriesPoint"}}
        incompleteBefore: {type: string, format: date-time, description: "Figures before this time may be missing, for example after an upgrade or a restore."}
        unreachableNodes: {type: array, items: {type: string}, description: Nodes that did not respond.}
    SeriesPoint:
      type: object
      required: [at, accepted, attempts, failed, delivered, retried, dead]
      properties:
        at: {type: string, format: date-time, description: Start of the interval.}
        accepted: {type: integer, minimum: 0, description: Accepted events of the account; 0 in the statistics of a profile.}
        attempts: {type: integer, minimum: 0, description: Number of requests; a batch counts as one.}
        failed: {type: integer, minimum: 0, description: Failed attempts.}
        delivered: {type: integer, minimum: 0}
        retried: {type: integer, minimum: 0, description: Deliveries that will be retried after a failed attempt.}
        dead: {type: integer, minimum: 0}
        latencyMs: {$ref: "#/components/schemas/Quantile"}
    Quantile:
      type: object
      required: [p50, p90, p99]
      properties:
        p50: {type: number, minimum: 0}
        p90: {type: number, minimum: 0}
        p99: {type: number, minimum: 0}
    Timing:
      type: object
      required: [dnsMs, connectMs, tlsMs, firstByteMs, reused]
      properties:
        dnsMs: {type: number, minimum: 0}
        connectMs: {type: number, minimum: 0}
        tlsMs: {type: number, minimum: 0}
        firstByteMs: {type: number, minimum: 0, description: From sending the request to the first byte of the response.}
        reused: {type: boolean, description: An existing connection was reused.}
    Readiness:
      type: object
      required: [status, checks]
      properties:
        status: {type: string, enum: [ok, failed]}
        checks:
          type: array
          items:
            type: object
            required: [name, ok]
            properties:
              name: {type: string}
              ok: {type: boolean}
              error: {type: string}
              warning: {type: string, description: What the node cannot do although it is ready.}
    AccountPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Account"}}
        paging: {$ref: "#/components/schemas/Paging"}
    KeyPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/Key"}}
        paging: {$ref: "#/components/schemas/Paging"}
    UserPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/User"}}
        paging: {$ref: "#/components/schemas/Paging"}
    DeletedAccount:
      type: object
      required: [accountId, deletedAt, records, keptUntil]
      properties:
        accountId: {type: string}
        name: {type: string}
        deletedAt: {type: string, format: date-time}
        deletedBy: {type: string, description: "key:<id> or user:<name>."}
        records: {type: integer, minimum: 0, description: Number of records in its audit log.}
        keptUntil: {type: string, format: date-time, description: When they are removed.}
    DeletedAccountPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/DeletedAccount"}}
        paging: {$ref: "#/components/schemas/Paging"}
    AuditPage:
      type: object
      required: [results, paging]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/AuditRecord"}}
        paging: {$ref: "#/components/schemas/Paging"}
    CatalogueChannels:
      type: object
      required: [results]
      properties:
        results: {type: array, items: {$ref: "#/components/schemas/CatalogueChannel"}}
        hideBuiltInChannels: {type: boolean, description: "Shown if it is true: built-in channels that later releases add will be hidden."}
    CatalogueChannel:
      type: object
      required: [name, events]
      properties:
        name: {type: string}
        description: {type: string, maxLength: 10000}
        hidden: {type: boolean, description: "The channel works, but the console and the portal do not offer it."}
        archived: {type: boolean, description: Archives all event types. Not for built-in channels.}
        events: {type: array, items: {$ref: "#/components/schemas/EventType"}}
        builtIn: {type: boolean}
    CatalogueChannelIn:
      type: object
      properties:
        name: {type: string, maxLength: 64, description: "If given, the name in the path."}
        description: {type: string, maxLength: 10000}
        hidden: {type: boolean, description: "The channel works, but the console and the portal do not offer it."}
        archived: {type: boolean, description: Archives all event types. Not for built-in channels.}
        events: {type: array, nullable: true, description: "Up to 5,000, not counting built-in ones.", items: {$ref: "#/components/schemas/EventType"}}
        builtIn: {type: boolean, description: "For INSTAGRAM: true extends the built-in channel, and false replaces it with your own. If omitted, declaring event types replaces it, unless it has subscriptions or was extended. Other channels ignore it."}
    CatalogueChannelUpdate:
      type: object
      properties:
        description: {type: string, nullable: true, maxLength: 10000}
        hidden: {type: boolean, nullable: true, description: "The channel works, but the console and the portal do not offer it."}
        archived: {type: boolean, nullable: true, description: Archives all event types. Not for built-in channels.}
        events: {type: array, description: "Event types to add, or to replace those with the same names.", items: {$ref: "#/components/schemas/EventType"}}
        remove: {type: array, maxItems: 5000, description: Names of event types to delete. Unknown names are ignored., items: {type: string, minLength: 1, maxLength: 128}}
        builtIn: {type: boolean, description: "For INSTAGRAM: true extends the built-in channel, and false replaces it with your own. If omitted, declaring event types replaces it, unless it has subscriptions or was extended. Other channels ignore it."}
    EventType:
      type: object
      x-ogen-properties: {validate: {name: ValidatePayloads}} # its types have a method Validate
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9._/:-]+$", description: Case-sensitive.}
        description: {type: string, maxLength: 10000}
        example: {type: object, additionalProperties: true, description: A payload of up to 1 MiB. It is also sent in test events.}
        schema: {description: "A JSON Schema of the payload, of up to 2 MiB. Without validate, it is only documentation."}
        validate: {type: boolean, description: "Rejects events whose payload does not match the schema. The example must match it, and no $ref is fetched."}
        batched: {type: boolean, description: "Payloads are sent in a results array. By default, each is sent alone, as it is."}
        archived: {type: boolean, description: The event type accepts no further events or subscriptions. Existing subscriptions keep it.}
        builtIn: {type: boolean, description: "Marks a built-in event type, which cannot be changed. In a request, such an item is ignored."}
    # End of own surfaces: schemas.
