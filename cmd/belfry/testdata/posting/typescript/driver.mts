// Makes the calls that a test writes to it, concurrently. The type driver in cmd/belfry describes the lines.
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { BelfryError, Client, type Event } from "belfry-client";

interface Call {
  id: number;
  events: Event[];
  customer?: string;
  portal?: string;
}

const settings = JSON.parse(process.argv[2] ?? "") as { urls: string[]; key: string; retryFor: number; timeout?: number; caFile?: string };
const belfry = new Client({ ...settings, retryForMs: settings.retryFor * 1000, timeoutMs: (settings.timeout ?? 30) * 1000 });

async function result({ events, customer, portal }: Call): Promise<object> {
  if (customer) return { created: await belfry.createCustomer(customer, "Zoë Ltd") };
  if (portal) return { link: await belfry.createPortalLink(portal, { embedded: true }) };
  if (events.length === 1 && events[0]) return { receipts: [await belfry.publish(events[0])] };
  return { receipts: await belfry.publishMany(events) };
}

function failure(error: unknown): object {
  if (!(error instanceof BelfryError)) return { error: { text: inspect(error) } };
  const { code, field, reason, retryAfterMs, failures } = error;
  return { error: { code, field, reason, retryAfter: retryAfterMs / 1000, failures, text: inspect(error) } };
}

for await (const line of createInterface(process.stdin)) {
  const call = JSON.parse(line) as Call;
  void result(call)
    .catch(failure)
    .then((reply) => process.stdout.write(JSON.stringify({ id: call.id, ...reply }) + "\n"));
}
