// Uses a node with openapi-fetch and the types of openapi-typescript.
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

const [url, key, hook] = process.argv.slice(2) as [string, string, string];
const node = createClient<paths, "application/json" | "application/problem+json">({ baseUrl: url, headers: { Authorization: `App ${key}` } });

function must<T>(answer: { data?: T; error?: unknown; response: Response }): T {
  if (answer.data === undefined) throw new Error(`${answer.response.status} ${JSON.stringify(answer.error)}`);
  return answer.data;
}

must(await node.POST("/subscriptions/1/profiles", { body: { profileId: "ts", webhook: { notifyUrl: hook } } }));
must(
  await node.POST("/subscriptions/1/subscription/{channel}", {
    params: { path: { channel: "SMS" } },
    body: { subscriptionId: "ts", events: ["DELIVERY", { event: "INBOUND_MESSAGE", format: "MO_JSON_2" }], profile: { profileId: "ts" } },
  }),
);
const receipts = must(
  await node.POST("/events/1/events", { body: { eventId: "ts-1", channel: "SMS", event: "DELIVERY", payload: { messageId: "ts-1" } } }),
);
console.log(receipts.events[0]?.eventId, receipts.events[0]?.status);
for (let i = 0; i < 100; i++) {
  const list = must(await node.GET("/events/1/events", { params: { query: { profileId: "ts" } } }));
  if (list.events[0]) {
    console.log(list.events[0].eventId, list.events[0].channel);
    break;
  }
  await new Promise((next) => setTimeout(next, 50)); // the search shows events a moment later
}

// Fields with defaults can be left out, and an error has its code.
const link = must(
  await node.POST("/accounts/1/accounts/{accountId}/portal-links", {
    params: { path: { accountId: "acme" } },
    body: { createAccount: true, embedded: true },
  }),
);
const { error } = await node.POST("/events/1/events", { body: { channel: "SMS", event: "NO_SUCH_TYPE", payload: {} } });
console.log(link.url.includes("/portal/"), error?.code);
