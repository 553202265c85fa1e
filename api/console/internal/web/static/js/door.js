// In a frame the door opens itself. Only the allowed origins can frame it: for any other,
// the browser drops the page before a script runs.
function open() {
  const form = document.querySelector(".door form");
  // After a session there is no link to use. The page around the frame can get a new one.
  if (!form) return parent.postMessage("portal-session-ended", "*");
  form.querySelector("button").disabled = true; // a second request would find the link used
  form.submit();
}

if (window.top !== window) {
  if (document.prerendering) document.addEventListener("prerenderingchange", open);
  else open();
}
