// Small helpers for the other modules.

const base = new URL("../", import.meta.url);

/** Whether a customer sees the page, who is told nothing of nodes. */
export const portal = document.documentElement.hasAttribute("data-portal");

/** An element with attributes and children; text is never read as HTML. */
export function make(name, attrs = {}, ...children) {
  const el = document.createElement(name);
  for (const [key, value] of Object.entries(attrs)) {
    if (key.startsWith("on")) el.addEventListener(key.slice(2), value);
    else if (value !== false && value != null) el.setAttribute(key, value === true ? "" : value);
  }
  el.append(...children.filter((c) => c != null));
  return el;
}

/** A text that loses its middle where it has no room; see middle.go. */
export function middle(text) {
  const parts = /^(.{12,})([ -~]{8})$/s.exec(text);
  return parts ? make("bdi", { class: "middle" }, make("span", {}, parts[1]), make("span", {}, parts[2])) : make("bdi", {}, text);
}

/** A symbol of the sprite. */
export function icon(name) {
  const svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  svg.setAttribute("class", "icon");
  svg.setAttribute("aria-hidden", "true");
  const use = document.createElementNS("http://www.w3.org/2000/svg", "use");
  use.setAttribute("href", new URL(`img/icons.svg#${name}`, base).pathname + `#${name}`);
  svg.append(use);
  return svg;
}

/** Says something to screen readers. */
export function say(text) {
  let el = document.getElementById("blf-say");
  if (!el) {
    el = make("div", { id: "blf-say", role: "status", class: "unseen" });
    document.body.append(el);
  }
  el.textContent = text;
}

/** Remembers a choice of this browser where the server sees it too. */
export function remember(name, value) {
  const secure = location.protocol === "https:" ? "; secure" : "";
  const site = window.top === window ? `samesite=strict${secure}` : "samesite=none; secure; partitioned";
  document.cookie = `blf_${name}=${value}; path=${portal ? "/portal" : "/console"}; max-age=31536000; ${site}`;
}

/** Whether keys go into a field now. */
export function typing(target) {
  return target instanceof HTMLElement && (target.isContentEditable || target.matches("input:not(.tick *), textarea, select"));
}

/** An address in the account that this page is of, unless it names another. */
export function stay(href) {
  const account = new URLSearchParams(location.search).get("account");
  const url = new URL(href, location.href);
  if (account && !url.searchParams.has("account")) url.searchParams.set("account", account);
  return url.pathname + url.search + url.hash;
}
