import { make, typing } from "./dom.js";
import { rowKey, rowKeys } from "./rows.js";

/** <blf-keys>: the keyboard, and the sheet that explains it. Its hidden links are the shortcuts. */
class Keys extends HTMLElement {
  #pending = 0;

  connectedCallback() {
    document.addEventListener("keydown", this);
  }

  disconnectedCallback() {
    document.removeEventListener("keydown", this);
  }

  handleEvent(e) {
    if ((e.ctrlKey || e.metaKey) && !e.altKey && e.key.toLowerCase() === "k") {
      e.preventDefault();
      document.querySelector("blf-palette")?.open();
      return;
    }
    if (e.ctrlKey || e.metaKey || e.altKey || typing(e.target) || document.querySelector("dialog[open]")) return;
    if (Date.now() < this.#pending) {
      this.#pending = 0;
      const link = this.#links().find((a) => a.dataset.key === e.key);
      if (link) { e.preventDefault(); link.click(); }
      return;
    }
    if (e.key === "g") this.#pending = Date.now() + 1500;
    else if (e.key === "?") { e.preventDefault(); this.#help(); }
    else if (e.key === "/") {
      e.preventDefault();
      const search = document.querySelector("main input[type=search]");
      if (search) { search.focus(); search.select(); } else document.querySelector("blf-palette")?.open();
    } else rowKey(e.key);
  }

  #links() { return [...this.querySelectorAll("a[data-key]")]; }

  #help() {
    if (!this.dialog) {
      const row = (keys, text) => [make("dt", {}, ...keys.flatMap((k, i) => i ? [" ", make("kbd", {}, k)] : [make("kbd", {}, k)])), make("dd", {}, text)];
      this.dialog = make("dialog", { class: "sheet", "aria-labelledby": "blf-keys-title" },
        make("h2", { id: "blf-keys-title" }, "Keyboard shortcuts"),
        make("dl", {}, ...row(["/"], "Search this page"), ...row(["Ctrl", "K"], "Go to a page or object"), ...row(["?"], "Show shortcuts"),
          ...rowKeys.flatMap(([key, text]) => row([key], text)),
          ...this.#links().flatMap((a) => row(["g", a.dataset.key], a.textContent.trim())), ...row(["Esc"], "Close a dialog or menu")),
        make("form", { method: "dialog" }, make("button", { class: "button" }, "Close")));
      this.append(this.dialog);
    }
    this.dialog.showModal();
  }
}
customElements.define("blf-keys", Keys);

// Menus close when something else is used.
document.addEventListener("click", (e) => {
  for (const d of document.querySelectorAll("details.menu[open], details.drawer[open]")) if (!d.contains(e.target)) d.open = false;
});
document.addEventListener("keydown", (e) => {
  if (e.key !== "Escape") return;
  for (const d of document.querySelectorAll("details.menu[open], details.drawer[open]")) {
    d.open = false;
    d.querySelector("summary").focus();
  }
});
