// In a frame the door opens itself. Only the allowed origins can frame it: for any other,
// the browser drops the page before a script runs.
function open() {
  const form = document.querySelector(".door form");
  form.querySelector("button").disabled = true; // a second request would find the link used
  form.submit();
}

if (window.top !== window) {
  if (document.prerendering) document.addEventListener("prerenderingchange", open);
  else open();
}
