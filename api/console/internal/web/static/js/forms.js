import { icon, make } from "./dom.js";

// A page that answers a form takes the place of an ordinary one in the history, so that Back and a
// reload send nothing again; see history.go.
if (document.body.dataset.revisitHref) history.replaceState(history.state, "", document.body.dataset.revisitHref + location.hash);

// A form is sent once; its button says that it is being sent.
document.addEventListener("submit", (e) => {
  if (e.defaultPrevented || e.target.method !== "post") return;
  if (e.target.dataset.sent) { e.preventDefault(); return; }
  e.target.dataset.sent = "true";
  e.submitter?.classList.add("busy");
  e.submitter?.setAttribute("aria-busy", "true");
});
// Back from another page: the form can be sent again.
addEventListener("pageshow", () => {
  for (const f of document.querySelectorAll("form[data-sent]")) delete f.dataset.sent;
  for (const b of document.querySelectorAll(".busy")) { b.classList.remove("busy"); b.removeAttribute("aria-busy"); }
});

// A filter that is refused says so at its field as well, which stands outside the
// list that is loaded.
document.addEventListener("htmx:after:request", (e) => {
  const { sourceElement, text } = e.detail?.ctx || {};
  const form = sourceElement?.closest?.("form.filters");
  if (!form || !text) return;
  const page = new DOMParser().parseFromString(text, "text/html");
  for (const input of form.querySelectorAll(".field > [id]:is(input, select)")) {
    const next = page.getElementById(input.id);
    if (!next) continue;
    for (const name of ["aria-invalid", "aria-describedby"]) {
      if (next.hasAttribute(name)) input.setAttribute(name, next.getAttribute(name));
      else input.removeAttribute(name);
    }
    const field = input.parentElement;
    field.classList.toggle("bad", next.parentElement.classList.contains("bad"));
    field.querySelector(".field-errors")?.remove();
    const errors = next.parentElement.querySelector(".field-errors");
    if (errors) field.append(errors);
  }
});

// What went wrong is read first.
const first = document.querySelector("[data-focus]");
first?.focus({ preventScroll: first.getBoundingClientRect().top < innerHeight / 2 });
for (const part of document.querySelectorAll("details:has(.field-errors)")) part.open = true;

// An error is about what was sent: it goes when its field is edited, and the summary
// goes with the last one.
document.addEventListener("input", (e) => {
  const field = e.target.closest(".field.bad");
  if (!field || field.closest("form.filters")) return;
  const control = field.id ? field : e.target, errors = field.querySelector(".field-errors");
  field.classList.remove("bad");
  control.removeAttribute("aria-invalid");
  control.setAttribute("aria-describedby", (control.getAttribute("aria-describedby") ?? "").replace(errors?.id, "").trim());
  errors?.remove();
  for (const link of document.querySelectorAll(`.banner a[href="#${control.id}"]`)) {
    const list = link.closest("ul"), banner = link.closest(".banner");
    link.parentElement.remove();
    if (!list.children.length) { list.previousElementSibling.remove(); list.remove(); }
    if (!banner.textContent.trim()) banner.remove();
  }
});

// A mistyped confirmation is pointed out without leaving the question.
document.addEventListener("input", ({ target }) => {
  const expected = target.name === "confirm" && target.form.dataset.confirm;
  if (expected) target.setCustomValidity(target.value.trim() === expected ? "" : `Type ${expected} to confirm.`);
});

// Questions (links and submit buttons with data-dialog) open in a dialog instead of a page of their own.
document.addEventListener("click", async (e) => {
  const link = e.target.closest?.("a[data-dialog][href], button[data-dialog]");
  if (!link || e.ctrlKey || e.metaKey || e.shiftKey || e.button) return;
  e.preventDefault();
  try {
    const sent = link.form && { method: "POST", body: new URLSearchParams(new FormData(link.form)) };
    const answer = await fetch(link.href ?? link.formAction, { redirect: "error", ...sent });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const content = page.querySelector("main");
    const title = content?.querySelector("h1");
    if (!answer.ok || !title) throw new Error("no question");
    while (!content.firstChild.contains(title)) content.firstChild.remove(); // the page behind has the banners
    title.id = "blf-question";
    const dialog = make("dialog", { class: "question", "aria-labelledby": "blf-question" }, ...content.childNodes);
    const close = make("button", { type: "button", class: "iconbutton", "aria-label": "Close" }, icon("x"));
    close.addEventListener("click", () => dialog.close());
    dialog.querySelector(".head")?.append(close);
    for (const a of dialog.querySelectorAll(".actions a")) a.addEventListener("click", (c) => { c.preventDefault(); dialog.close(); });
    dialog.addEventListener("close", () => {
      dialog.remove();
      (link.closest("details:not([open])")?.firstElementChild ?? link).focus(); // a click in the dialog has closed the link's menu
    });
    if (document.querySelector("dialog.question[open]")) return; // a double click
    document.body.append(dialog);
    dialog.showModal();
    (dialog.querySelector("#f-confirm") || dialog.querySelector("input:not([type=hidden])") || dialog.querySelector("button"))?.focus();
  } catch {
    if (link.form) link.form.requestSubmit(link);
    else location.assign(link.href);
  }
});
