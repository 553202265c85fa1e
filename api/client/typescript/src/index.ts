/** Posts events to belfry, creates customers and makes portal links. */
export { Client, type ClientOptions } from "./client.js";
export { BelfryError, type Failure } from "./errors.js";
export type { Event, PortalLink, PortalLinkOptions, Receipt } from "./types.js";
