// Time fields and headings of days follow the zone in which times are shown. The server
// knows only UTC, so an address means the same instants to whoever it is sent to.
import { make } from "./dom.js";

const local = () => document.documentElement.dataset.clock !== "utc";
const zone = () => (local() ? Intl.DateTimeFormat().resolvedOptions().timeZone : "UTC");
const fieldValue = (ms) => (Number.isNaN(ms) ? "" : new Date(ms).toISOString().slice(0, 19).replace(/:00$/, ""));

/** For each time field, the hidden one that is sent in its place, in UTC. */
const sent = new WeakMap();

function adopt(input) {
  const utc = make("input", { type: "hidden", name: input.name, value: input.value });
  sent.set(input, utc);
  input.removeAttribute("name");
  input.after(utc);
  for (const type of ["input", "change"]) {
    input.addEventListener(type, () => { utc.value = fieldValue(Date.parse(input.value + (local() ? "" : "Z"))); });
  }
  showField(input);
}

function showField(input) {
  const at = new Date(`${sent.get(input).value}Z`);
  input.value = fieldValue(at.getTime() - (local() ? at.getTimezoneOffset() * 60_000 : 0));
  const label = input.labels[0]?.firstChild;
  if (label) label.textContent = label.textContent.replace(/\(.*\)/, `(${zone().replaceAll("_", " ")})`);
}

/** A table with data-days has a tbody for each day, whose first row names it. */
function showDays(table) {
  const days = new Intl.DateTimeFormat("en-GB", { dateStyle: "full", timeZone: zone() });
  const before = [...table.tBodies];
  let body;
  for (const row of before.flatMap((b) => [...b.rows].slice(1))) {
    const time = row.cells[0].querySelector("time");
    const day = time && days.format(new Date(time.dateTime));
    if (day && day !== body?.rows[0].textContent) {
      body = table.createTBody();
      body.appendChild(before[0].rows[0].cloneNode(true)).cells[0].textContent = day;
    }
    body.append(row);
  }
  before.forEach((b) => b.remove());
  table.dataset.days = zone();
}

function showNew() {
  document.querySelectorAll('input[type="datetime-local"][name]').forEach(adopt);
  document.querySelectorAll(`table[data-days]:not([data-days="${zone()}"])`).forEach(showDays);
}

showNew();
// Lists are replaced, and forms open in dialogs.
new MutationObserver(showNew).observe(document.body, { childList: true, subtree: true });
new MutationObserver(() => {
  showNew();
  document.querySelectorAll('input[type="datetime-local"]').forEach(showField);
}).observe(document.documentElement, { attributeFilter: ["data-clock"] });
