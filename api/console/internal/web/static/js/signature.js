import { hashes, hmac } from "./hash.js";
import { icon, make } from "./dom.js";

const utf8 = new TextEncoder();

function base64(text) {
  try {
    return Uint8Array.from(atob(text), (c) => c.charCodeAt(0));
  } catch {
    return null;
  }
}

function unhex(text) {
  return /^([0-9a-f]{2})+$/i.test(text) ? Uint8Array.from(text.match(/../g), (x) => parseInt(x, 16)) : null;
}

const same = (a, b) => a != null && a.length === b.length && a.every((x, i) => x === b[i]);

/** The bodies that may be meant: forms change the ends of lines. */
function readings(body) {
  return [
    { text: body, note: "" },
    { text: body.replace(/\n$/, ""), note: "without its trailing line break" },
    { text: body.trim(), note: "without leading and trailing whitespace" },
    { text: body.replace(/\n/g, "\r\n"), note: "with CRLF line endings" },
  ].filter((r, i, all) => all.findIndex((o) => o.text === r.text) === i);
}

/**
 * What is to be said about a signature: { ok, text }. scheme is a row of the server's
 * table; without one, the value is ALG=value over the body, or that of standard.
 */
export function verify({ header, scheme, ...request }, standard = rows()[0]) {
  const value = header.trim().replace(/^[A-Za-z0-9-]+:\s*/, "");
  if (!value) return { ok: false, text: "Paste the value of the signature header." };
  if (!request.secret) return { ok: false, text: "Enter the secret." };
  if (scheme) return byScheme(scheme, value, request, scheme.title);
  return /(^|\s)v\d+,/.test(value) ? byScheme(standard, value, request, "v1") : plain(value, request.body, request.secret);
}

const rows = () => [...document.querySelectorAll("option[data-row]")].map((o) => JSON.parse(o.dataset.row));

function plain(value, body, secret) {
  const at = value.indexOf("=");
  const name = value.slice(0, at);
  if (at < 0 || !hashes[name]) return { ok: false, text: `The value must start with ${Object.keys(hashes).map((n) => `${n}=`).join(", ")}, or with v1,.` };
  const key = utf8.encode(secret);
  const rest = value.slice(at + 1);
  const length = hashes[name].hash(new Uint8Array()).length;
  const given = (rest.length === 2 * length && unhex(rest)) || base64(rest);
  if (given?.length !== length) return { ok: false, text: `The value after ${name}= is not ${length} bytes in hex or base64.` };
  return found(readings(body), (text) => same(given, hmac(name, key, utf8.encode(text))), name);
}

function keyOf(form, secret) {
  const prefixed = secret.startsWith("whsec_");
  if (form === "text" || (form === "prefixed" && !prefixed)) return utf8.encode(secret);
  return base64(prefixed ? secret.slice(6) : secret);
}

/** Each name of a form with each of its distinct values, sorted. */
function formText(body) {
  const fields = new URLSearchParams(body);
  const sorted = (list) => [...new Set(list)].sort();
  return sorted(fields.keys()).flatMap((name) => sorted(fields.getAll(name)).map((value) => name + value)).join("");
}

function byScheme(scheme, value, { body, secret, id, timestamp, url }, name) {
  const [before, after] = scheme.lead.split("{timestamp}");
  if (after !== undefined) {
    const end = value.indexOf(after);
    [timestamp, value] = [value.slice(before.length, end), value.slice(end + after.length)];
    if (!/^\d+$/.test(timestamp)) return { ok: false, text: `The value must start with ${before} and a timestamp.` };
  }
  if (scheme.text.includes("{id}") && (!id || !/^\d+$/.test(timestamp))) return { ok: false, text: `A ${name} signature also needs the webhook-id and the webhook-timestamp.` };
  if (scheme.text.includes("{url}") && !URL.canParse(url)) return { ok: false, text: `A ${name} signature also needs the full request URL.` };
  const key = keyOf(scheme.key, secret);
  if (!key) return { ok: false, text: secret.startsWith("whsec_") ? "The secret starts with whsec_, but the rest is not base64." : "The secret is not base64." };
  const { hash, encoding, prefix } = scheme.signatures[0];
  const decode = encoding === "hex" ? unhex : base64;
  const given = (scheme.separator ? value.split(scheme.separator) : [value]).filter((s) => s.startsWith(prefix)).map((s) => decode(s.slice(prefix.length)));
  const bodyHash = scheme.bodyHash ? new URL(url).searchParams.get(scheme.bodyHash) : null;
  const fits = (text) => {
    if (bodyHash !== null && !same(unhex(bodyHash), hashes.SHA256.hash(utf8.encode(text)))) return false;
    const parts = { id, timestamp, url, body: text, form: bodyHash === null ? formText(text) : "" };
    const want = hmac(hash.replace("-", ""), key, utf8.encode(scheme.text.replace(/\{(\w+)\}/g, (_, part) => parts[part])));
    return given.some((g) => same(g, want));
  };
  return found(readings(body), fits, name);
}

function found(bodies, fits, name) {
  const hit = bodies.find((b) => fits(b.text));
  if (!hit) return { ok: false, text: `The ${name} signature does not match: the secret is wrong, or the body is not the one that was signed.` };
  return { ok: true, text: hit.note ? `The ${name} signature is valid for the body ${hit.note}.` : `The ${name} signature is valid.` };
}

/** <blf-signature>: a form that checks a signature and is never sent. */
class Signature extends HTMLElement {
  connectedCallback() {
    const form = this.querySelector("[data-check]");
    if (!form) return;
    this.querySelector("[data-fallback]").hidden = true;
    form.hidden = false;
    const verdict = form.querySelector("[data-verdict]");
    form.addEventListener("submit", (e) => {
      e.preventDefault();
      const parts = Object.fromEntries([...form.querySelectorAll("[data-part]")].map((el) => [el.dataset.part, el.value]));
      const { ok, text } = verify({ ...parts, scheme: rows().find((r) => r.name === parts.scheme) });
      verdict.replaceChildren(make("div", { class: `banner ${ok ? "ok" : "bad"}` }, icon(ok ? "check" : "warn"), make("div", {}, text)));
    });
    form.addEventListener("input", () => verdict.replaceChildren());
  }
}
customElements.define("blf-signature", Signature);
