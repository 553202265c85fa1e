import { icon, make, say } from "./dom.js";

// Keeps an open page true: its regions, its status line, and the age of what it shows.
// Times are in milliseconds.
const every = 5_000; // regions with data-hx-trigger="blf-poll from:body", and the status line
const beat = 1_000; // whether the node is there
const patience = 3_000; // for that answer
const statePatience = 15_000;

const line = document.getElementById("state");
const root = document.documentElement;
const part = (name, of = line) => of.querySelector(`.status-${name}`);
let readAt = Date.now();

function lineOf(text) {
  return text && new DOMParser().parseFromString(text, "text/html").getElementById("state");
}

// Screen readers are told when the tone changes, not when a figure does.
function show(tone, items) {
  if (!part("items").isEqualNode(items)) part("items").replaceWith(items);
  if (line.className !== tone) say(items.textContent);
  line.className = tone;
}

function take(next) {
  const out = next.hasAttribute("data-outage");
  const was = line.hasAttribute("data-outage");
  delete root.dataset.lost;
  line.toggleAttribute("data-outage", out);
  show(next.className, part("items", next));
  part("gone").replaceWith(part("gone", next));
  writes(out);
  if (out !== was) say(part("items").textContent);
  if (out) document.getElementById("recovered")?.remove();
  else if (was && !document.getElementById("live")) {
    line.after(make("div", { id: "recovered", class: "banner ok" }, icon("check"), make("div", {}, "You can make changes again. Reload the page to see current data.")));
  }
}

// Nothing on the page can be trusted any longer. why names a template of the line.
function lose(why) {
  if (root.dataset.lost === why) return;
  root.dataset.lost = why;
  const items = make("div", { class: "status-items" }, part(why).content.cloneNode(true));
  for (const a of items.querySelectorAll("a:not([href])")) a.href = `${location.protocol}//${a.dataset.host ?? location.host}${location.pathname}${location.search}`;
  show("status bad lost", items);
  if (why === "ended") document.getElementById("ends")?.remove();
  document.getElementById("recovered")?.remove();
}

function showAge() {
  const el = line.querySelector("[data-age]");
  if (!el) return;
  const s = Math.floor((Date.now() - readAt + Number(el.dataset.age)) / 1000);
  el.textContent = `${s < 60 ? `${s} s` : s < 7200 ? `${Math.floor(s / 60)} min` : `${Math.floor(s / 3600)} h`} ago`;
}

// What changes something cannot be used without a quorum: a button is disabled,
// a link loses its address, as on a page that is made then.
function writes(out) {
  for (const el of document.querySelectorAll("[data-write]")) {
    if (el.localName === "button") el.disabled = out;
    else if (out && el.hasAttribute("href")) {
      el.dataset.href = el.getAttribute("href");
      el.removeAttribute("href");
      el.setAttribute("role", "link");
      el.setAttribute("aria-disabled", "true");
    } else if (!out && el.dataset.href) {
      el.setAttribute("href", el.dataset.href);
      for (const name of ["data-href", "role", "aria-disabled"]) el.removeAttribute(name);
    }
    if (out) el.setAttribute("aria-describedby", "state");
    else el.removeAttribute("aria-describedby");
  }
}

// Makes a function that asks the node while somebody can see the page, one request at a time.
function asker(path, timeout, answered) {
  let busy = false;
  return async () => {
    if (busy || document.hidden) return;
    busy = true;
    try {
      await answered(await fetch(path(), { redirect: "manual", signal: AbortSignal.timeout(timeout) }));
    } catch {
      lose("gone");
    }
    busy = false;
  };
}

// Not every page has a region, and one with a form or a question open must hear of
// trouble as well. The age is of what the page shows, so it stays.
const ask = asker(() => line.dataset.src, statePatience, async (answer) => {
  const next = answer.ok && lineOf(await answer.text());
  if (next) take(next);
  else if (answer.type === "opaqueredirect") lose("ended");
  else lose(answer.status > 500 ? "gone" : "unknown");
});

const ping = asker(() => line.dataset.src.replace(/state(\?.*)?$/, "alive"), patience, (answer) => {
  if (answer.status > 500) lose("gone"); // says a proxy
  else if (root.dataset.lost === "gone") ask();
});

function refresh() {
  ask();
  if (document.hidden || root.dataset.lost || document.querySelector("dialog[open]")) return;
  document.body.dispatchEvent(new CustomEvent("blf-poll"));
}

// A region gets a whole page. It keeps what it has if that is an error or the sign-in.
function loaded(e) {
  const { text, response, sourceElement } = e.detail.ctx;
  if (sourceElement.matches('[data-hx-trigger*="blf-poll"]')) {
    const failed = response.status >= 400 || response.raw.redirected;
    part("age").classList.toggle("stuck", failed);
    // Another row would move below the pointer, and its button would be pressed.
    if (failed || sourceElement.matches("#list:has(tr:hover button)")) return e.preventDefault();
  }
  const next = lineOf(text);
  if (!next && response.raw.redirected) { // a search or a preview after the session's end
    ask();
    return e.preventDefault();
  }
  if (!next) return;
  take(next);
  if (!["#live", "#list"].includes(sourceElement.dataset.hxTarget)) return; // the rest of the page is as old as it was
  readAt = Date.now();
  part("age").replaceWith(part("age", next));
  showAge();
}

if (line) {
  showAge();
  setInterval(refresh, every);
  setInterval(() => { showAge(); ping(); }, beat);
  document.addEventListener("visibilitychange", () => { showAge(); refresh(); });
  document.addEventListener("htmx:after:request", loaded);
}
