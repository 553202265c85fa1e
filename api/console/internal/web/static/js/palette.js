import { icon, make, middle, stay } from "./dom.js";

/** How long typing must pause before the server is asked, in milliseconds. */
const pause = 150;
/** Asked one beside the other: objects are known at once, events take all nodes. */
const parts = ["objects", "events"];
const maxText = 255;

/** How well a screen fits what was typed; 0: not at all. */
function score(entry, words) {
  const label = entry.label.toLowerCase();
  let sum = 1;
  for (const word of words) {
    if (!label.includes(word)) return 0;
    sum += label.startsWith(word) ? 2 : 1;
  }
  return sum;
}

function describe(entry) {
  const time = entry.at ? make("blf-time", {}, make("time", { datetime: entry.at })) : null;
  return [
    make("span", { class: "found-what" }, middle(entry.label),
      entry.detail ? make("span", { class: "found-detail" }, time && make("span", {}, time, " · "), middle(entry.detail)) : null),
    make("small", {}, entry.kind, entry.key ? ` · g ${entry.key}` : "", entry.account ? make("bdi", { class: "found-account" }, entry.account) : null),
  ];
}

/** <blf-palette src>: finds screens, and on the server objects and events. */
class Palette extends HTMLElement {
  /** The answers by part, and "screens". One that is missing is awaited. */
  #answers = {};
  #shown = [];
  /** The entry that the arrow keys chose; null: the first. */
  #chosen = null;
  /** Enter was pressed before anything was found. */
  #eager = false;
  #asking = null;
  #timer = 0;

  connectedCallback() {
    if (this.firstChild) return;
    const open = make("button", { type: "button", class: "button palette-open", "aria-haspopup": "dialog" },
      icon("search"), make("span", {}, "Search…"), make("kbd", {}, "Ctrl K"));
    open.addEventListener("click", () => this.open());
    this.input = make("input", {
      type: "text", role: "combobox", "aria-label": "Search", "aria-expanded": "true", "aria-controls": "blf-palette-list", maxlength: maxText,
      "aria-autocomplete": "list", autocomplete: "off", spellcheck: "false", placeholder: "Message ID, phone number, URL, name…",
    });
    this.list = make("ul", { role: "listbox", id: "blf-palette-list", "aria-label": "Results" });
    this.note = make("p", { class: "note", role: "status" });
    this.dialog = make("dialog", { class: "palette", "aria-label": "Search" }, this.input, this.list, this.note);
    this.input.addEventListener("input", () => this.#search());
    this.input.addEventListener("keydown", (e) => this.#key(e));
    this.dialog.addEventListener("click", (e) => { if (e.target === this.dialog) this.dialog.close(); });
    this.append(open, this.dialog);
  }

  open() {
    if (this.dialog.open) return;
    this.input.value = "";
    this.dialog.showModal();
    this.#search();
    if (!this.#answers.screens?.results) this.#ask("screens", {});
  }

  #search() {
    clearTimeout(this.#timer);
    this.#asking?.abort();
    const { signal } = this.#asking = new AbortController();
    const q = this.input.value.trim();
    this.#chosen = null;
    this.#eager = false;
    for (const part of parts) this.#answers[part] = q ? null : {};
    if (q) this.#timer = setTimeout(() => parts.forEach((only) => this.#ask(only, { q, only }, signal)), pause);
    this.#show();
  }

  async #ask(part, query, signal) {
    const url = new URL(this.getAttribute("src"), location.href);
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    let answer;
    try {
      answer = await (await fetch(url, { headers: { Accept: "application/json" }, redirect: "error", signal })).json();
    } catch {
      answer = { note: "The search failed. Reload the page and try again." };
    }
    if (signal?.aborted) return;
    this.#answers[part] = answer;
    this.#show();
    if (this.#eager && this.dialog.open && this.#shown.length) this.#go(this.#shown[0]);
  }

  get #at() { return Math.max(0, this.#shown.indexOf(this.#chosen)); }

  #show() {
    const words = this.input.value.toLowerCase().split(/\s+/).filter(Boolean);
    const screens = (this.#answers.screens?.results || []).filter((s) => score(s, words)).sort((a, b) => score(b, words) - score(a, words));
    this.#shown = screens.concat(parts.flatMap((part) => this.#answers[part]?.results || []));
    this.list.replaceChildren(...this.#shown.map((entry, i) => make("li", {
      role: "option", id: `blf-place-${i}`, "aria-selected": String(i === this.#at), onclick: () => this.#go(entry),
    }, ...describe(entry))));
    this.note.textContent = this.#status();
    this.note.hidden = !this.note.textContent;
    this.list.hidden = !this.#shown.length;
    if (this.#shown.length) this.input.setAttribute("aria-activedescendant", `blf-place-${this.#at}`);
    else this.input.removeAttribute("aria-activedescendant");
    this.list.children[this.#at]?.scrollIntoView({ block: "nearest" });
  }

  #status() {
    const answers = ["screens", ...parts].map((part) => this.#answers[part]);
    if (answers.some((a) => !a)) return "Searching…";
    const notes = [...new Set(answers.map((a) => a.note).filter(Boolean))].join(" ");
    return notes || this.#shown.length ? notes : `No matches. To find an event, enter a full ID, or at least the last 7 digits of a phone number. ${answers.find((a) => a.reach)?.reach ?? ""}`.trim();
  }

  #key(e) {
    const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
    if (e.isComposing || (!step && e.key !== "Enter")) return;
    e.preventDefault();
    if (step) {
      this.#chosen = this.#shown.at((this.#at + step) % this.#shown.length);
      this.#show();
    } else if (this.#shown.length) this.#go(this.#shown[this.#at]);
    else this.#eager = true;
  }

  #go(entry) {
    this.dialog.close();
    location.assign(stay(entry.href));
  }
}
customElements.define("blf-palette", Palette);
