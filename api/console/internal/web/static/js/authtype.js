// Some fields of an authentication setting serve two types. Each type has its own values in
// them: another type starts empty, and what was there comes back with its type.
for (const part of document.querySelectorAll(".auth")) {
  const shared = [...part.querySelectorAll(".shared :is(input, textarea)")], kept = new Map();
  let type = part.querySelector('input[name$="type"]:checked')?.value;
  part.addEventListener("change", ({ target }) => {
    if (target.type !== "radio") return;
    kept.set(type, shared.map((field) => field.value));
    type = target.value;
    shared.forEach((field, i) => { field.value = kept.get(type)?.[i] ?? ""; });
  });
}
