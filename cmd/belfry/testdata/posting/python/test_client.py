"""What only a caller in Python can do. No test needs a node."""

import datetime
import math
import os
import pickle
import socket
import threading
import time
import unittest
import warnings
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from unittest import mock

from belfry_client import BelfryError, Client, Event

KEY = "the-secret-key-0123"


class ClientTest(unittest.TestCase):
    """Calls a port that the Go test keeps closed."""

    def setUp(self) -> None:
        """Make a client that tries once."""
        self.url = os.environ["CLOSED_URL"]
        self.client = Client(self.url, KEY, retry_for=0)

    def _refusal(self, call: Callable[..., object], *args: object, **kwargs: object) -> BelfryError:
        with self.assertRaises(BelfryError) as caught:
            call(*args, **kwargs)
        return caught.exception

    def test_settings(self) -> None:
        """A wrong setting is refused by name, without quoting a secret."""
        wrong: dict[str, list[object]] = {
            "key": [None, "", KEY + "\n", " " + KEY, KEY + "é"],
            "urls": [None, [], "localhost:8600", f"http://me:{KEY}@localhost", "http://a,http://b", "http://a:x"],
            "retry_for": [-1, 86_401, math.nan],
            "timeout": [0, 86_401, math.inf],
            "ca_file": ["missing.pem", __file__],
        }
        for name, values in wrong.items():
            for value in values:
                error = self._refusal(Client, **{"urls": self.url, "key": KEY, name: value})
                self.assertEqual((error.code, error.field), ("invalid", name))
                self.assertNotIn(KEY, repr(error))
        self.assertNotIn(KEY, repr(vars(Client(self.url, KEY, retry_for=86_400, timeout=86_400))))

    def test_not_json(self) -> None:
        """A value that JSON cannot hold fails its own event, and the others are still sent."""
        cycle: list[object] = []
        cycle.append(cycle)
        for value in [math.nan, math.inf, b"", {1}, datetime.date.min, "\ud83d", cycle]:
            events = [{"event": "e", "payload": {"v": value}}, {"event": "e", "payload": {}}]
            error = self._refusal(self.client.publish_many, events)
            self.assertEqual([failure.code for failure in error.failures], ["invalid", "unavailable"])

    def test_wrong_arguments(self) -> None:
        """One event is no list, a list is no event, and None is no customer."""
        event = {"event": "e", "payload": {}}
        self.assertEqual(self._refusal(self.client.publish_many, event).code, "invalid")
        self.assertEqual(self._refusal(self.client.publish, [event]).code, "invalid")
        for account in (None, "", ".."):
            self.assertEqual(self._refusal(self.client.create_portal_link, account).field, "/accountId")

    def test_events_stay_as_they_are(self) -> None:
        """The id goes into a copy, so an object that is used again makes a new event."""
        event: Event = {"event": "e", "payload": {}}
        first, second = self._refusal(self.client.publish_many, (event for _ in range(2))).failures
        self.assertEqual(event, {"event": "e", "payload": {}})
        self.assertNotEqual(first.event["eventId"], second.event["eventId"])

    def test_pauses(self) -> None:
        """Pauses double up to 5 seconds, and the last round begins within a minute."""
        pauses: list[float] = []
        with mock.patch("time.sleep", pauses.append), mock.patch("time.monotonic", lambda: sum(pauses)):
            self._refusal(Client(self.url, KEY).create_customer, "acme")
        self.assertEqual([round(pause, 3) for pause in pauses], [0.1, 0.2, 0.4, 0.8, 1.6, 3.2] + [5] * 10)

    def test_error_travels(self) -> None:
        """An error survives pickle with its events, and prints without their payloads."""
        error = self._refusal(self.client.publish, {"event": "e", "payload": {"card": "4242-4242"}})
        self.assertEqual(vars(pickle.loads(pickle.dumps(error))), vars(error))
        self.assertNotIn("4242-4242", f"{error} {error!r} {error.failures}")


class ConnectionTest(unittest.TestCase):
    """Counts the connections that reach a stand-in for a node."""

    def setUp(self) -> None:
        """Start the stand-in, which answers when as many requests as the barrier's parties have come."""
        self.connections: list[socket.socket] = []
        self.together = threading.Barrier(1)
        test = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self) -> None:
                super().setup()
                test.connections.append(self.connection)

            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["Content-Length"]))
                test.together.wait(30)
                body = b'{"accountId": "acme", "createdAt": ""}'
                self.wfile.write(b"HTTP/1.1 201 Created\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.socket.listen(128)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.client = Client(f"http://127.0.0.1:{server.server_port}", KEY, retry_for=0)

    def _call(self, connections: int) -> None:
        self.assertTrue(self.client.create_customer("acme"))
        self.assertEqual(len(self.connections), connections)

    def test_idle(self) -> None:
        """A connection is used again for 5 seconds."""
        now = float(int(time.monotonic()))
        for later, connections in [(0, 1), (5, 1), (10.1, 2)]:
            with mock.patch("time.monotonic", return_value=now + later):
                self._call(connections)

    def test_closed(self) -> None:
        """A connection that the server has closed costs no try."""
        self._call(1)
        self.connections[0].shutdown(socket.SHUT_RDWR)
        self._call(2)

    def test_fork(self) -> None:
        """A child opens a connection of its own, and leaves its parent's intact."""
        self._call(1)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # about the threads of the stand-in
            child = os.fork()
        if child == 0:
            try:
                self.client.create_customer("acme")
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        self._call(2)

    def test_limit(self) -> None:
        """Of 65 connections, 64 are kept."""
        for calls, connections in [(64, 64), (65, 65), (65, 66)]:
            self.together = threading.Barrier(calls)
            with ThreadPoolExecutor(calls) as threads, mock.patch("time.monotonic", return_value=0):
                self.assertTrue(all(threads.map(self.client.create_customer, ["acme"] * calls)))
            self.assertEqual(len(self.connections), connections)


if __name__ == "__main__":
    unittest.main()
