// <blf-event-tree>: searches a tree of event types, and shows what a ticked group includes.
// Ticking every type of a group does not tick the group, which would add later types too.

/** A form takes 10,000 values, so more than this many are sent as lines of one. */
const valuesMost = 5000;

class EventTree extends HTMLElement {
  connectedCallback() {
    if (this.nodes) return;
    this.nodes = new Map();
    this.top = this.#read(this.querySelector(".type-tree > ul"), null, "");
    const search = this.querySelector("[type=search]");
    search.addEventListener("input", () => this.#search(search.value));
    search.addEventListener("keypress", (e) => e.key === "Enter" && e.preventDefault());
    this.addEventListener("change", ({ target }) => {
      const node = this.nodes.get(target);
      if (!node) return;
      if (!target.checked) for (let n = node.parent; n; n = n.parent) n.box.checked = false;
      this.#spread(node, target.checked);
      this.#count();
    });
    search.form.addEventListener("formdata", ({ formData }) => {
      const boxes = [...this.nodes.values()].filter((n) => n.box.checked && !n.parent?.box.checked && !n.box.matches(":disabled")).map((n) => n.box);
      if (!boxes.length || !this.isConnected) return;
      const values = boxes.map((b) => b.value);
      formData.delete(boxes[0].name);
      for (const v of values.length > valuesMost ? [values.join("\n")] : values) formData.append(boxes[0].name, v);
    });
    for (const n of this.nodes.values()) if (n.parent?.box.checked) n.box.checked = true;
    this.#count();
  }

  #read(list, parent, title) {
    return [...(list?.children ?? [])].map((li) => {
      const node = { li, parent, box: li.querySelector("input"), details: li.querySelector(":scope > details") };
      this.nodes.set(node.box, node);
      node.children = this.#read(node.details?.lastElementChild, node, li.dataset.title ?? title);
      if (!node.details) node.text = `${title} ${li.textContent}`.toLowerCase();
      return node;
    });
  }

  #spread(node, checked) {
    node.box.checked = checked;
    for (const c of node.children) this.#spread(c, checked);
  }

  #count() {
    const ticked = (n) => {
      const sum = n.details ? n.children.reduce((s, c) => s + ticked(c), 0) : Number(n.box.checked);
      n.box.indeterminate = sum > 0 && !n.box.checked;
      return sum;
    };
    this.querySelector("output").value = `${this.top.reduce((s, n) => s + ticked(n), 0)} selected`;
  }

  #search(query) {
    const words = query.toLowerCase().split(/\s+/).filter(Boolean);
    const show = (n) => {
      const found = !words.length || (n.details ? n.children.filter(show).length > 0 : words.every((w) => n.text.includes(w)));
      if (n.details && words.length) {
        n.wasOpen ??= n.details.open;
        n.details.open = found;
      } else if (n.details) {
        n.children.forEach(show);
        n.details.open = n.box.indeterminate || (n.wasOpen ?? n.details.open);
        n.wasOpen = undefined;
      }
      n.li.hidden = !found;
      return found;
    };
    this.querySelector(".tree-none").hidden = this.top.filter(show).length > 0;
  }
}
customElements.define("blf-event-tree", EventTree);
