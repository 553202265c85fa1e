// The rows of lists: moving through them by key, and selecting several.

const boxes = () => [...document.querySelectorAll('tbody input[form="selection"]')];
const linkOf = (row) => row.querySelector("th a[href]") ?? row.querySelector("a[href]");

/** What the keys of rowKey do, for the help. */
export const rowKeys = [["j", "Next row"], ["k", "Previous row"], ["Enter", "Open row"], ["e", "Edit row"], ["x", "Select row"], ["a", "Actions for selected rows"]];

/** Acts on a key. The current row is the one with the focus, so Enter and Tab work as ever. */
export function rowKey(key) {
  const row = document.activeElement.closest("main tbody tr");
  if (key === "x") row?.querySelector('input[type="checkbox"]')?.click();
  else if (key === "e") row?.querySelector("[data-edit]")?.click();
  else if (key === "a") document.querySelector("#selection button")?.focus();
  else if (key === "j" || key === "k") {
    const rows = [...document.querySelectorAll("main tbody tr")].filter((r) => r.offsetParent && linkOf(r));
    const next = rows[row ? rows.indexOf(row) + (key === "j" ? 1 : -1) : 0];
    if (next) linkOf(next).focus({ preventScroll: true });
    next?.scrollIntoView({ block: "nearest" });
  }
}

// The arrow leads from a list's search box to its first row.
document.addEventListener("keydown", (e) => {
  if (e.key !== "ArrowDown" || !e.target.matches(".filters [type=search]:not([list])")) return;
  e.preventDefault();
  rowKey("j");
});

function count() {
  const all = document.querySelector("input[data-all]"), n = boxes().filter((b) => b.checked).length;
  if (!all) return;
  all.checked = n === boxes().length;
  all.indeterminate = n > 0 && !all.checked;
  document.querySelector("#selection output").value = `${n} selected`;
}

let last; // the box that a click with Shift selects from
document.addEventListener("click", ({ target, shiftKey }) => {
  const all = boxes(), from = all.indexOf(last), to = all.indexOf(target);
  let range = [];
  if (target.matches("input[data-all]")) range = all;
  else if (to < 0) return;
  else if (shiftKey && from >= 0) range = all.slice(Math.min(from, to), Math.max(from, to) + 1);
  for (const box of range) box.checked = target.checked;
  last = target;
  count();
});
document.addEventListener("reset", () => setTimeout(count));
addEventListener("pageshow", count);
