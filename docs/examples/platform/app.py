"""A billing platform with webhooks: it embeds the portal, posts events and hears of failing endpoints.

BELFRY_API_KEY=... NOTICE_SECRET=whsec_... python3 app.py [PORT]

It has no sign-in, so it listens on loopback only. See docs/start/guide.md.
"""

import html
import json
import os
import sys
import urllib.error
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from string import Template

from receiver import say, verified

CUSTOMER = "acme"  # in your application: the ID of the customer who is signed in
PAGE = Template(Path(__file__).with_name("page.html").read_text(encoding="utf-8"))
EMAILS = {
    "destination.failing": "Your endpoint {host} is failing. Repair it, then choose Recover events.",
    "destination.recovered": "Your endpoint {host} works again.",
    "profile.disabled": "Your endpoint {host} was disabled.",
    "certificate.expiring": "Your certificate expires soon.",
}


class BelfryError(Exception):
    """belfry rejected a request, or could not be reached."""


def belfry(path: str, body: dict) -> dict:
    """Post to belfry's API. The key stays on this server."""
    url = os.environ.get("BELFRY_URL", "http://127.0.0.1:8600") + path
    headers = {"Authorization": "App " + os.environ["BELFRY_API_KEY"], "Content-Type": "application/json"}
    try:
        with urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers), timeout=15) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise BelfryError(f"POST {url}: {error.code} {error.read().decode()}") from error
    except OSError as error:
        raise BelfryError(f"POST {url}: {error}") from error


def webhooks_page() -> str:
    """Show the portal. A link works once, so every view of the page gets a new one."""
    link = belfry(f"/accounts/1/accounts/{CUSTOMER}/portal-links", {"createAccount": True, "embedded": True, "theme": "light"})
    return PAGE.substitute(customer=html.escape(CUSTOMER), portal=html.escape(link["url"]))


def pay_invoice() -> str:
    """Post an event. With its eventId, the post can be repeated safely after an error."""
    invoice = "in_" + uuid.uuid4().hex[:8]
    payload = {"type": "invoice.paid", "data": {"id": invoice, "amount": 4200}}
    belfry("/events/1/events", {"accountId": CUSTOMER, "eventId": invoice + "-paid", "event": "invoice.paid", "payload": payload})
    return f"Paid {invoice}"


def email_customer(notice: dict) -> None:
    """Pass a notice on to the customer. Your application would send an email here."""
    if text := EMAILS.get(notice.get("event", "")):
        say(f"Email to {notice['accountId']}: {text.format(host=notice.get('host', ''))}")


class App(BaseHTTPRequestHandler):
    """The routes: GET /, POST /pay and POST /notices."""

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        try:
            match self.command, self.path:
                case "GET", "/":
                    self.reply(200, webhooks_page())
                case "POST", "/pay":
                    self.reply(200, pay_invoice())
                case "POST", "/notices" if verified(os.environ["NOTICE_SECRET"], self.headers, body):
                    email_customer(json.loads(body))
                    self.reply(200, "")
                case "POST", "/notices":
                    self.reply(401, "Wrong signature")
                case _:
                    self.reply(404, "Not found")
        except BelfryError as error:
            say(str(error))
            self.reply(502, "Webhooks are unavailable right now. Try again.")

    do_POST = do_GET

    def reply(self, status: int, text: str) -> None:
        self.send_response_only(status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Cache-Control", "no-store")
        self.end_headers()
        self.wfile.write(text.encode())


if __name__ == "__main__":
    if missing := [name for name in ("BELFRY_API_KEY", "NOTICE_SECRET") if not os.environ.get(name)]:
        sys.exit(f"Set {' and '.join(missing)}, as docs/start/guide.md shows.")
    server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 3000), App)
    say(f"Open http://127.0.0.1:{server.server_port}/")
    server.serve_forever()
