// Uses declared names, with types from the document of a node that has them.
import createClient from "openapi-fetch";
import type { paths } from "./api.js";

const [url, key, hook] = process.argv.slice(2) as [string, string, string];
const node = createClient<paths, "application/json">({ baseUrl: url, headers: { Authorization: `App ${key}` } });
const params = { path: { channel: "BILLING" } };

const channel = await node.PATCH("/catalogue/1/channels/{channel}", { params, body: { events: [{ name: "invoice.voided", example: { id: 1 }, schema: true }] } });
console.log(channel.data?.events.map((e) => e.name).join(" "));
await node.POST("/subscriptions/1/subscription/{channel}", {
  params,
  body: { subscriptionId: "ts", events: ["invoice.*"], profile: { profileId: "ts", webhook: { notifyUrl: hook } } },
});
const first = (await node.GET("/subscriptions/1/subscription")).data?.results[0];
console.log(first?.channel, first?.events[0]);
const receipts = await node.POST("/events/1/events", { body: { event: "invoice.voided", payload: { id: 1 } } });
console.log(receipts.data?.events[0]?.deliveries);
