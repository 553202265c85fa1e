import { make, say } from "./dom.js";

/** Makes a combobox of an <input data-pick-src>, which asks the server for what fits. */
class Picker {
  #timer;
  #asking;

  constructor(input) {
    this.input = input;
    this.list = make("ul", { id: `${input.id}-options`, role: "listbox", "aria-label": "Suggestions", tabindex: "-1" });
    this.note = make("p", { class: "note" });
    this.popup = make("div", { hidden: true, onmousedown: (e) => e.preventDefault() }, this.list, this.note);
    input.after(make("div", { class: "picker" }, this.popup));
    for (const [name, value] of Object.entries({ role: "combobox", "aria-autocomplete": "list", "aria-controls": this.list.id })) input.setAttribute(name, value);
    input.addEventListener("input", () => {
      this.#mark();
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#ask(), 150);
    });
    input.addEventListener("click", () => this.#ask());
    // In a dialog the list takes room: closing it would move the button that is being clicked.
    if (!input.closest("dialog")) input.addEventListener("blur", () => this.#close());
    input.addEventListener("keydown", (e) => this.#key(e));
    this.#close();
  }

  async #ask() {
    this.#asking?.abort();
    const { signal } = this.#asking = new AbortController();
    const url = new URL(this.input.dataset.pickSrc, location.href), typed = this.input.value.trim();
    url.searchParams.set("q", typed);
    try {
      const found = await (await fetch(url, { signal })).json();
      if (found.Total === 1 && found.Options[0].Value === typed) this.#close();
      else this.#show(found.Options ?? [], found.Total);
    } catch {
      if (!signal.aborted) this.#close(); // the id can still be typed
    }
  }

  #show(options, total) {
    this.list.replaceChildren(...options.map((o, i) => make("li", { id: `${this.list.id}-${i}`, role: "option", onclick: () => this.#take(o.Value) }, o.Label)));
    this.#mark();
    this.note.textContent = !total ? "No matches." : total > options.length ? `${options.length} of ${total}. Type to narrow the list.` : "";
    this.popup.hidden = false;
    this.input.setAttribute("aria-expanded", "true");
    this.popup.scrollIntoView({ block: "nearest" });
    say(this.note.textContent || `${total} found`);
  }

  #key(e) {
    if (this.popup.hidden) {
      if (e.key === "ArrowDown") this.#ask();
      return;
    }
    const marked = this.list.querySelector("[aria-selected=true]");
    if (e.key === "ArrowDown") this.#mark(marked?.nextElementSibling ?? this.list.firstElementChild);
    else if (e.key === "ArrowUp") this.#mark(marked?.previousElementSibling ?? this.list.lastElementChild);
    else if (e.key === "Enter" && marked) marked.click();
    else if (e.key === "Escape") this.#close();
    else return;
    e.preventDefault();
  }

  #mark(option) {
    for (const o of this.list.children) o.setAttribute("aria-selected", o === option);
    if (option) this.input.setAttribute("aria-activedescendant", option.id);
    else this.input.removeAttribute("aria-activedescendant");
    option?.scrollIntoView({ block: "nearest" });
  }

  #take(value) {
    this.input.value = value;
    this.input.dispatchEvent(new Event("input", { bubbles: true }));
    this.#close();
  }

  #close() {
    clearTimeout(this.#timer);
    this.#asking?.abort();
    this.#mark();
    this.popup.hidden = true;
    this.input.setAttribute("aria-expanded", "false");
  }
}

document.addEventListener("focusin", (e) => {
  if (e.target.matches?.("input[data-pick-src]:not([role])")) new Picker(e.target);
});
