"""Repeats a request on the nodes of a cluster."""

import time
from collections.abc import Sequence
from typing import Any

from ._errors import BelfryError
from ._http import Check, Node

FIRST_PAUSE = 0.1
MAX_PAUSE = 5.0


class Cluster:
    """The nodes, and which of them answered last."""

    def __init__(self, nodes: Sequence[Node], retry_for: float) -> None:
        self._nodes = nodes
        self._retry_for = retry_for
        self._last = 0

    def post(self, path: str, body: bytes, expected: Check) -> dict[str, Any]:
        """Send a request that is safe to repeat, until a node decides on it or the time is up."""
        count, pause = len(self._nodes), FIRST_PAUSE
        start = time.monotonic()
        ready = [start] * count  # when each node may be asked again
        unknown = None
        while True:
            first = self._last
            for turn in range(count):
                at = (first + turn) % count
                if ready[at] > time.monotonic():
                    continue
                try:
                    answer = self._nodes[at].post(path, body, expected)
                    self._last = at
                    return answer
                except BelfryError as error:
                    latest = error
                ready[at] = time.monotonic() + max(latest.retry_after, pause)
                if latest.code == "unknown_outcome":
                    unknown = latest
                elif latest.code != "unavailable":
                    self._last = at
                    if latest.code != "limit":
                        raise latest
                    ready = [max(other, ready[at]) for other in ready]  # another node is no way around a limit
            if max(min(ready), time.monotonic()) > start + self._retry_for:
                raise unknown or latest  # a later refusal does not undo a request that may have been applied
            time.sleep(max(0, min(ready) - time.monotonic()))
            pause = min(2 * pause, MAX_PAUSE)
