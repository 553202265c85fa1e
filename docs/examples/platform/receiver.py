"""A customer's server: it verifies each webhook request and prints it.

WEBHOOK_SECRET=whsec_... python3 receiver.py [PORT]
"""

import base64
import hashlib
import hmac
import os
import sys
import time
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def say(line: str) -> None:
    """Print a line with one write, so that the lines of concurrent requests do not mix."""
    print(line + "\n", end="", flush=True)


def verified(secret: str, headers: Message, body: bytes) -> bool:
    """Check a request's signature and age, as https://www.standardwebhooks.com describes."""
    sent = headers.get("webhook-timestamp", "")
    if not sent.isdecimal() or abs(time.time() - int(sent)) > 300:
        return False
    key = base64.b64decode(secret.removeprefix("whsec_"))
    signed = f"{headers.get('webhook-id')}.{sent}.".encode() + body
    want = b"v1," + base64.b64encode(hmac.new(key, signed, hashlib.sha256).digest())
    return any(hmac.compare_digest(got.encode(), want) for got in headers.get("webhook-signature", "").split())


class Webhook(BaseHTTPRequestHandler):
    """Accepts the requests that are signed with WEBHOOK_SECRET."""

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        ok = verified(os.environ["WEBHOOK_SECRET"], self.headers, body)
        say(f"{'verified' if ok else 'wrong signature'} {body.decode(errors='replace')}")
        self.send_response_only(204 if ok else 401)
        self.end_headers()


if __name__ == "__main__":
    if not os.environ.get("WEBHOOK_SECRET"):
        sys.exit("Set WEBHOOK_SECRET to the signing secret that the portal shows.")
    server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1]) if sys.argv[1:] else 9000), Webhook)
    say(f"Listening on http://127.0.0.1:{server.server_port}/")
    server.serve_forever()
