// What only a caller in JavaScript can do, here from CommonJS. The Go test keeps the port of CLOSED_URL closed.
import assert from "node:assert/strict";
import { test } from "node:test";
import timers from "node:timers/promises";
import { inspect } from "node:util";
import { BelfryError, Client } from "belfry-client";

const key = "the-secret-key-0123";
const urls = process.env.CLOSED_URL ?? "";
const client = new Client({ urls, key, retryForMs: 0 });

async function refusal(call: () => unknown): Promise<BelfryError> {
  try {
    await call();
  } catch (error) {
    assert.ok(error instanceof BelfryError, inspect(error));
    return error;
  }
  assert.fail(`${call.toString()} succeeded`);
}

void test("a wrong setting is refused by name, without quoting a secret", async () => {
  const wrong = {
    key: [undefined, "", key + "\n", " " + key, key + "é"],
    urls: [undefined, [], "localhost:8600", `http://me:${key}@localhost`, "http://a,http://b", "http://a:x"],
    retryForMs: [-1, 86_400_001, NaN, "5"],
    timeoutMs: [0, 86_400_001, Infinity],
    caFile: ["missing.pem", __filename.replace(/[^/]*$/, "package.json")],
  };
  for (const [name, values] of Object.entries(wrong)) {
    for (const value of values) {
      const error = await refusal(() => new Client({ urls, key, [name]: value }));
      assert.deepEqual([error.code, error.field], ["invalid", name]);
      assert.ok(!inspect(error).includes(key));
    }
  }
  const longest = new Client({ urls, key, retryForMs: 86_400_000, timeoutMs: 86_400_000 });
  assert.ok(!inspect(longest, { showHidden: true, depth: null }).includes(key));
});

void test("a value that JSON cannot hold fails its own event, and the others are still sent", async () => {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  for (const value of [NaN, Infinity, 1n, new Date("never"), new Map(), new Set(), Promise.resolve(), Symbol(), Date.now, cycle]) {
    const good = { event: "e", occurredAt: new Date(), payload: { omitted: undefined } };
    const error = await refusal(() => client.publishMany([{ event: "e", payload: { value } }, good]));
    assert.deepEqual(error.failures.map((failure) => failure.code), ["invalid", "unavailable"], inspect(value));
  }
});

void test("an id with half of a character is refused", async () => {
  const { failures } = await refusal(() => client.publishMany(["🔔".slice(0, 1), "🔔"].map((eventId) => ({ eventId, event: "e", payload: {} }))));
  assert.deepEqual(failures.map((failure) => failure.code), ["invalid", "unavailable"]);
});

void test("one event is no array, an array is no event, and undefined is no customer", async () => {
  const event = { event: "e", payload: {} };
  assert.equal((await refusal(() => client.publishMany(event as never))).code, "invalid");
  assert.equal((await refusal(() => client.publish([event] as never))).code, "invalid");
  for (const account of [undefined, "", ".."]) {
    assert.equal((await refusal(() => client.createPortalLink(account as never))).field, "/accountId");
  }
});

void test("the id goes into a copy, so an object that is used again makes a new event", async () => {
  const event = { event: "e", payload: {} };
  const { failures } = await refusal(() => client.publishMany([event, event]));
  assert.deepEqual(event, { event: "e", payload: {} });
  assert.equal(new Set(failures.map((failure) => failure.event.eventId)).size, 2);
});

void test("pauses double up to 5 seconds, and the last round begins within a minute", async (t) => {
  const pauses: number[] = [];
  t.mock.method(timers, "setTimeout", (ms: number) => Promise.resolve(pauses.push(ms)));
  t.mock.method(performance, "now", () => pauses.reduce((sum, ms) => sum + ms, 0));
  await refusal(() => new Client({ urls, key }).createCustomer("acme"));
  assert.deepEqual(pauses, [100, 200, 400, 800, 1600, 3200, ...Array<number>(10).fill(5000)]);
});

void test("an error prints without payloads", async () => {
  const error = await refusal(() => client.publish({ event: "e", payload: { card: "4242-4242" } }));
  assert.doesNotMatch(inspect(error, { depth: null }) + JSON.stringify(error), /4242-4242/);
});

void test("import and require give the same classes", async () => {
  assert.equal((await import("belfry-client")).BelfryError, BelfryError);
});
