import { randomUUID } from "node:crypto";
import type { Cluster } from "./cluster.js";
import { BelfryError, type Failure } from "./errors.js";
import { encode, isObject } from "./json.js";
import type { Event, Receipt } from "./types.js";

const MAX_BATCH_EVENTS = 1000;
const MAX_BATCH_BYTES = 1 << 20; // what nginx takes by default

/** An event of a call, which ends with a receipt or an error. */
interface Item {
  event: Failure["event"];
  body: string;
  receipt?: Receipt;
  error?: BelfryError;
}

/** What a lenient post says about one event. */
type Verdict = { conflict?: boolean } & (Receipt | { status: "REJECTED"; tooLarge?: boolean; field?: string; reason?: string });

/** Returns a receipt for each event, or throws a BelfryError with those that have none. */
export async function postEvents(cluster: Cluster, events: readonly Event[]): Promise<Receipt[]> {
  const items = Array.from(events, prepare);
  try {
    for (const batch of batches(items.filter((item) => !item.error))) await send(cluster, batch);
  } catch (error) {
    throw error instanceof BelfryError ? failed(items, error) : error;
  }
  const rejection = items.find((item) => item.error)?.error;
  if (rejection) throw failed(items, rejection);
  return items.flatMap((item) => item.receipt ?? []);
}

function prepare(given: Event): Item {
  if (!isObject(given)) throw new BelfryError("invalid", "", "an event must be an object: give publish one, or publishMany an array");
  const id = given.eventId ?? "";
  const event = { ...given, eventId: id === "" ? randomUUID() : id };
  if (/\p{Surrogate}/u.test(id)) {
    // A node would replace it, and its receipt would be for another id.
    return { event, body: "", error: new BelfryError("invalid", "/eventId", "has half of a character: do not cut it inside an emoji") };
  }
  try {
    return { event, body: encode(event) };
  } catch (error) {
    return { event, body: "", error: error as BelfryError };
  }
}

function* batches(items: Item[]): Generator<Item[]> {
  let batch: Item[] = [];
  let size = 1; // of the array: a bracket, and each event with its comma or the other bracket
  for (const item of items) {
    const more = Buffer.byteLength(item.body) + 1;
    if (batch.length > 0 && (batch.length === MAX_BATCH_EVENTS || size + more > MAX_BATCH_BYTES)) {
      yield batch;
      batch = [];
      size = 1;
    }
    batch.push(item);
    size += more;
  }
  if (batch.length > 0) yield batch;
}

async function send(cluster: Cluster, batch: Item[]): Promise<void> {
  const body = `[${batch.map((item) => item.body).join(",")}]`;
  try {
    const answer = await cluster.post("/events/1/events?handling=lenient", body, ({ events }) => answers(batch, events));
    const { events } = answer as { events: Verdict[] };
    for (const [i, item] of batch.entries()) settle(item, events[i] as Verdict);
  } catch (caught) {
    if (!(caught instanceof BelfryError)) throw caught;
    const field = caught.field.replace(/^\/\d+/, ""); // the position in the request
    const error = new BelfryError(caught.code, field, caught.reason, caught.retryAfterMs);
    if (error.code !== "invalid" && error.code !== "too_large") throw error;
    if (batch.length === 1) {
      for (const item of batch) item.error = error;
      return;
    }
    // A node or proxy may be set to take less.
    await send(cluster, batch.slice(0, batch.length >> 1));
    await send(cluster, batch.slice(batch.length >> 1));
  }
}

function answers(batch: Item[], verdicts: unknown): boolean {
  if (!Array.isArray(verdicts) || verdicts.length !== batch.length) return false;
  return verdicts.every((verdict: unknown, i) => {
    if (!isObject(verdict)) return false;
    const stored = verdict.status === "ACCEPTED" || verdict.status === "DUPLICATE";
    return stored ? verdict.eventId === batch[i]?.event.eventId : verdict.status === "REJECTED";
  });
}

function settle(item: Item, verdict: Verdict): void {
  if (verdict.conflict) {
    item.error = new BelfryError("conflict", "/eventId", "belongs to another event: choose a new id");
  } else if (verdict.status === "REJECTED") {
    item.error = new BelfryError(verdict.tooLarge ? "too_large" : "invalid", verdict.field ?? "", verdict.reason ?? "");
  } else {
    item.receipt = verdict;
  }
}

function failed(items: Item[], error: BelfryError): BelfryError {
  const failures = items.flatMap((item, index) => {
    const { code, field, reason } = item.error ?? error;
    return item.receipt ? [] : { index, event: item.event, code, field, reason };
  });
  return new BelfryError(error.code, error.field, error.reason, error.retryAfterMs, failures);
}
