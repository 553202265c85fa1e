// The API's JSON objects. Every node explains the fields at /docs.

/** An event to post. */
export interface Event {
  /** The name of its type, such as "invoice.paid". */
  event: string;
  /** What the webhook gets. */
  payload: object;
  /** Makes a repeat safe. Set your own if you may post the event again after a restart. */
  eventId?: string;
  /** The customer. Omit it for the key's own account: an empty string or null is rejected. */
  accountId?: string;
  /** May be omitted if exactly one of your own channels has the event type. */
  channel?: string;
  occurredAt?: Date | string;
  orderingKey?: string;
  format?: string;
  applicationId?: string;
  entityId?: string;
  callsConfigurationId?: string;
  resource?: string;
  user?: string;
  /** Sends the event to a URL of its own instead of its subscriptions, or nowhere. */
  webhook?: { url?: string; contentType?: string; notify?: boolean };
}

/** Confirms that an event is stored durably. */
export interface Receipt {
  eventId: string;
  /** DUPLICATE if an earlier request with this event was accepted. */
  status: "ACCEPTED" | "DUPLICATE";
  /** 0 if no subscription matched. */
  deliveries: number;
}

/** What a portal link allows and shows. */
export interface PortalLinkOptions {
  createAccount?: boolean;
  embedded?: boolean;
  expiresInSeconds?: number;
  profileId?: string;
  returnUrl?: string;
  scopes?: readonly string[];
  theme?: "light" | "dark" | "system";
}

/** A single-use link to a customer's portal. */
export interface PortalLink {
  /** Treat it as a password. */
  url: string;
  linkId: string;
  scopes: string[];
  expiresAt: string;
}
