"""One request to one node."""

import contextlib
import http.client
import json
import re
import socket
import ssl
import threading
import time
from collections.abc import Callable
from email.utils import mktime_tz, parsedate_tz
from typing import Any
from urllib.parse import urlsplit

from ._errors import BelfryError
from ._pool import Pool

CONNECT_TIMEOUT = 5.0
MAX_RESPONSE_BYTES = 16 << 20

# What a status means without belfry's error. It comes from a proxy, which may have passed the request on.
_PROXY_CODES = {
    400: "invalid",
    401: "unauthorized",
    403: "forbidden",
    404: "not_found",
    413: "too_large",
    429: "limit",
    502: "unknown_outcome",
    503: "unknown_outcome",
    504: "unknown_outcome",
}

Check = Callable[[dict[str, Any]], bool]
"""Reports whether a body is belfry's response to the request."""


class Node:
    """The address of a node. A request has its connection to itself, so threads and forks can share a Node."""

    def __init__(self, url: str, key: str, timeout: float, tls: ssl.SSLContext) -> None:
        try:
            if not re.fullmatch(r"(?=[!-~]+\Z)https?://[^/@?#,]+(/[^?#]*)?", url):
                raise ValueError
            parts = urlsplit(url)
            self._port = parts.port or (443 if parts.scheme == "https" else 80)
        except (TypeError, ValueError):  # the URL is not quoted, because it may hold a password
            raise BelfryError("invalid", "urls", "each must be a URL such as http://127.0.0.1:8600") from None
        self._url = url.rstrip("/")
        self._host = parts.hostname or ""
        self._prefix = parts.path.rstrip("/")
        self._tls = tls if parts.scheme == "https" else None
        self._key = key
        self._timeout = timeout
        self._pool = Pool()

    def post(self, path: str, body: bytes, expected: Check) -> dict[str, Any]:
        """Return the body of a node's success, or raise BelfryError."""
        response, data = self._exchange(path, body)
        answer = _object(data)
        status, wait = response.status, _seconds(response.getheader("Retry-After", ""))
        if status < 300 and expected(answer):
            return answer
        if status >= 400 and answer.get("type") == "about:blank" and isinstance(answer.get("code"), str):
            first = (answer.get("errors") or [{}])[0]
            reason = first.get("detail") or answer.get("detail") or f"{self._url} returned {status}"
            raise BelfryError(answer["code"], first.get("pointer", ""), reason, wait)
        # INV client-foreign-answer: a response of another server is never a success.
        code = "unknown_outcome" if status < 300 else _PROXY_CODES.get(status, "internal")
        what = "a redirect, which is not followed" if 300 <= status < 400 else "not a response of belfry"
        raise BelfryError(code, "", f"{self._url} returned {status}, {what}: check the URL and any proxy", wait)

    def _connect(self) -> http.client.HTTPConnection:
        limit = min(CONNECT_TIMEOUT, self._timeout)
        connection = (
            http.client.HTTPSConnection(self._host, self._port, timeout=limit, context=self._tls)
            if self._tls
            else http.client.HTTPConnection(self._host, self._port, timeout=limit)
        )
        try:
            connection.connect()
        except OSError as error:
            connection.close()
            raise BelfryError("unavailable", "", f"cannot connect to {self._url}: {error}") from error
        return connection

    def _exchange(self, path: str, body: bytes) -> tuple[http.client.HTTPResponse, bytes]:
        end = time.monotonic() + self._timeout
        connection, reusable = self._pool.take() or self._connect(), False
        connection.sock.settimeout(self._timeout)
        # A socket's timeout starts again with each byte, so it cannot end a response that trickles.
        watchdog = threading.Timer(end - time.monotonic(), _cut, [connection.sock])
        try:
            watchdog.start()
            headers = {"Authorization": "App " + self._key, "Content-Type": "application/json"}
            with contextlib.suppress(OSError):  # a server may refuse a large body before it has read it
                connection.request("POST", self._prefix + path, body, headers)
            with connection.getresponse() as response:
                data = response.read(MAX_RESPONSE_BYTES)
                reusable = response.status < 300 and response.isclosed()  # both bodies were read to their end
                return response, data
        except (OSError, http.client.HTTPException) as error:
            cause = "timeout" if time.monotonic() >= end else type(error).__name__
            reason = f"no response from {self._url} ({cause}): the request may or may not have been applied"
            raise BelfryError("unknown_outcome", "", reason) from None  # the cause can quote what was sent
        finally:
            watchdog.cancel()
            if reusable and time.monotonic() < end:  # later, the watchdog may be about to cut it
                self._pool.give(connection)
            else:
                connection.close()


def _cut(sock: socket.socket) -> None:
    with contextlib.suppress(OSError):
        socket.socket.shutdown(sock, socket.SHUT_RDWR)  # below TLS, whose state belongs to the reading thread


def _object(data: bytes) -> dict[str, Any]:
    try:
        value = json.loads(data)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}


def _seconds(retry_after: str) -> float:
    """Read a Retry-After header, which is a number of seconds or a date."""
    if re.fullmatch(r"[0-9]+", retry_after.strip()):
        return float(retry_after)
    with contextlib.suppress(ValueError, OverflowError):
        if date := parsedate_tz(retry_after):
            return max(0, mktime_tz(date) - time.time())
    return 0
