// A form with data-ids-src shows in its empty id fields which ids they will get.
const form = document.querySelector("form[data-ids-src]");
// Only what ids are made of is sent: no secrets and no files.
const sources = /(^|\.)(csrf|name|channel|events|notifyUrl|type|profileId|profileMode|securityMode)$/;
let timer, asking;

async function show() {
  asking?.abort();
  asking = new AbortController();
  const body = new URLSearchParams([...new FormData(form)].filter(([name]) => sources.test(name)));
  try {
    const answer = await fetch(form.dataset.idsSrc, { method: "POST", body, signal: asking.signal });
    for (const [name, id] of Object.entries(await answer.json())) form.elements[name].placeholder = id;
  } catch { /* the ids are proposed all the same when the form is saved */ }
}

form?.addEventListener("input", (e) => {
  if (!sources.test(e.target.name)) return;
  clearTimeout(timer);
  timer = setTimeout(show, 250);
});
