import { readFileSync } from "node:fs";
import { Cluster } from "./cluster.js";
import { BelfryError } from "./errors.js";
import { postEvents } from "./events.js";
import { type Check, Node } from "./http.js";
import { encode } from "./json.js";
import type { Event, PortalLink, PortalLinkOptions, Receipt } from "./types.js";

const DEFAULT_RETRY_FOR_MS = 60_000;
const DEFAULT_TIMEOUT_MS = 30_000;
const MAX_MS = 86_400_000;

/** The settings of a {@link Client}. */
export interface ClientOptions {
  /** The address of each node, or of a load balancer, such as "http://127.0.0.1:8600". */
  urls: string | readonly string[];
  /** An API key. Undefined, as from a variable that is not set, is refused. */
  key: string | undefined;
  /** How long a request is repeated: one minute by default. With 0, each node is tried once. */
  retryForMs?: number;
  /** How long one node has to respond: 30 seconds by default. */
  timeoutMs?: number;
  /** A PEM file with the certificate authorities to trust in place of those of Node.js. */
  caFile?: string;
}

/** Calls one belfry cluster. Calls can run concurrently. Every failure is a {@link BelfryError}. */
export class Client {
  readonly #cluster: Cluster;

  /** Checks the settings, without contacting a node. */
  constructor({ urls, key, retryForMs = DEFAULT_RETRY_FOR_MS, timeoutMs = DEFAULT_TIMEOUT_MS, caFile }: ClientOptions) {
    if (typeof key !== "string" || !/^[!-~]([ -~]*[!-~])?$/.test(key)) {
      throw new BelfryError("invalid", "key", "must be an API key, without a line break or spaces around it");
    }
    if (Array.isArray(urls) && urls.length === 0) throw new BelfryError("invalid", "urls", "must name at least one node, such as http://127.0.0.1:8600");
    if (!(Number.isFinite(retryForMs) && retryForMs >= 0 && retryForMs <= MAX_MS)) {
      throw new BelfryError("invalid", "retryForMs", `must be a number from 0 to ${MAX_MS}`);
    }
    if (!(Number.isFinite(timeoutMs) && timeoutMs > 0 && timeoutMs <= MAX_MS)) {
      throw new BelfryError("invalid", "timeoutMs", `must be a number above 0 and at most ${MAX_MS}`);
    }
    const ca = caFile ? readAuthorities(caFile) : undefined;
    const nodes = [urls].flat().map((url) => new Node(url, { key, timeoutMs, ca }));
    this.#cluster = new Cluster(nodes, retryForMs);
  }

  /** Posts an event, and resolves once it is stored durably. It gets an eventId if it has none. */
  async publish(event: Event): Promise<Receipt> {
    const [receipt] = await this.publishMany([event]);
    return receipt as Receipt;
  }

  /**
   * Posts any number of events in order, and resolves with their receipts. A rejected event does not stop the
   * others. Unless all are accepted, it throws an error whose `failures` lists the rest.
   */
  async publishMany(events: readonly Event[]): Promise<Receipt[]> {
    if (!Array.isArray(events)) throw new BelfryError("invalid", "", "publishMany takes an array: give a single event to publish");
    return postEvents(this.#cluster, events as readonly Event[]);
  }

  /**
   * Creates a customer's account, unless it exists. Resolves with false if it existed, which may be due to a
   * request of this call whose response was lost.
   */
  async createCustomer(accountId: string, name = ""): Promise<boolean> {
    try {
      await this.#cluster.post("/accounts/1/accounts", encode({ accountId, name }), has("accountId", "createdAt"));
      return true;
    } catch (error) {
      if (error instanceof BelfryError && error.code === "already_exists") return false;
      throw error;
    }
  }

  /** Resolves with a link that signs a customer in to the portal once. */
  async createPortalLink(accountId: string, options: PortalLinkOptions = {}): Promise<PortalLink> {
    // With createAccount, all customers without an id would share an account named "undefined".
    if (typeof accountId !== "string" || ["", ".", ".."].includes(accountId)) {
      throw new BelfryError("invalid", "/accountId", "must be the customer's id, as a string");
    }
    const path = `/accounts/1/accounts/${encodeURIComponent(accountId)}/portal-links`;
    return (await this.#cluster.post(path, encode(options), has("url", "linkId", "scopes", "expiresAt"))) as PortalLink;
  }
}

function has(...names: string[]): Check {
  return (answer) => names.every((name) => name in answer);
}

function readAuthorities(file: string): string {
  try {
    const pem = readFileSync(file, "utf8");
    if (!pem.includes("-----BEGIN CERTIFICATE-----")) throw new Error(`${file} has none`);
    return pem;
  } catch (error) {
    throw new BelfryError("invalid", "caFile", `must be a PEM file with certificates: ${(error as Error).message}`);
  }
}
