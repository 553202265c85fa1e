"""A billing platform with webhooks: it embeds the portal, posts events and hears of failing endpoints.

BELFRY_API_KEY=... NOTICE_SECRET=whsec_... python3 app.py [PORT]

It needs the package belfry-client, or PYTHONPATH=api/client/python. BELFRY_URL may list several nodes, with commas.
It has no sign-in, so it listens on loopback only. See docs/start/guide.md.
"""

import html
import json
import os
import sys
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from string import Template

from belfry_client import BelfryError, Client
from receiver import say, verified

CUSTOMER = "acme"  # in your application: the ID of the customer who is signed in
PAGE = Template(Path(__file__).with_name("page.html").read_text(encoding="utf-8"))
EMAILS = {
    "destination.failing": "Your endpoint {host} is failing. Repair it, then choose Recover events.",
    "destination.recovered": "Your endpoint {host} works again.",
    "profile.disabled": "Your endpoint {host} was disabled.",
    "certificate.expiring": "Your certificate expires soon.",
}


def webhooks_page() -> str:
    """Show the portal. A link works once, so every view of the page gets a new one."""
    link = belfry.create_portal_link(CUSTOMER, {"createAccount": True, "embedded": True, "theme": "light"})
    return PAGE.substitute(customer=html.escape(CUSTOMER), portal=html.escape(link["url"]))


def pay_invoice() -> str:
    """Post an event. With its eventId, the post can be repeated safely after an error."""
    invoice = "in_" + uuid.uuid4().hex[:8]
    payload = {"type": "invoice.paid", "data": {"id": invoice, "amount": 4200}}
    belfry.publish({"accountId": CUSTOMER, "eventId": invoice + "-paid", "event": "invoice.paid", "payload": payload})
    return f"Paid {invoice}"


def email_customer(notice: dict[str, str]) -> None:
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
    # The key stays on this server. A customer waits for each call, so it gives up sooner than by default.
    belfry = Client(os.environ.get("BELFRY_URL", "http://127.0.0.1:8600").split(","), os.environ["BELFRY_API_KEY"], retry_for=10, timeout=15)
    server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 3000), App)
    say(f"Open http://127.0.0.1:{server.server_port}/")
    server.serve_forever()
