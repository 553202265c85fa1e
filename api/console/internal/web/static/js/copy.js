import { icon, make, say } from "./dom.js";

/** <blf-copy value label>: a button that copies a text. */
class Copy extends HTMLElement {
  connectedCallback() {
    if (this.firstChild) return;
    const label = this.getAttribute("label") || "Copy";
    const button = make("button", { type: "button", class: "iconbutton", "aria-label": label, title: label }, icon("copy"));
    button.addEventListener("click", async () => {
      const copied = await this.#copy(this.getAttribute("value"));
      button.replaceChildren(icon(copied ? "check" : "warn"));
      button.focus();
      say(copied ? "Copied" : "Your browser blocked copying");
      setTimeout(() => button.replaceChildren(icon("copy")), 1500);
    });
    this.append(button);
  }

  async #copy(text) {
    try {
      await navigator.clipboard.writeText(text);
      return true;
    } catch { // without TLS, and in a frame, only a selection can be copied
      const field = make("textarea", { class: "unseen", readonly: true }, text);
      this.append(field);
      field.select();
      const copied = document.execCommand("copy");
      field.remove();
      return copied;
    }
  }
}
customElements.define("blf-copy", Copy);
