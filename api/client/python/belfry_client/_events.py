"""Turns a list of events into requests, and their responses into receipts and failures."""

import json
import re
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, cast

from ._cluster import Cluster
from ._errors import BelfryError, Failure
from ._types import Event, Receipt

MAX_BATCH_EVENTS = 1000
MAX_BATCH_BYTES = 1 << 20  # what nginx takes by default


def encode(value: object) -> bytes:
    """Return value as JSON, or raise BelfryError."""
    try:
        return json.dumps(value, allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode()
    except (TypeError, ValueError, RecursionError) as error:
        raise BelfryError("invalid", "", f"cannot be written as JSON: {error}") from None


class Posting:
    """The events of one call. Each ends with a receipt or an error, under its position."""

    def __init__(self, cluster: Cluster, events: Iterable[Event]) -> None:
        self._cluster = cluster
        self._events: list[Event] = []
        self._bodies: dict[int, bytes] = {}
        self._receipts: dict[int, Receipt] = {}
        self._errors: dict[int, BelfryError] = {}
        for i, event in enumerate(events):
            if not isinstance(event, Mapping):
                raise BelfryError("invalid", "", "an event must be a dict: give publish one, or publish_many a list")
            self._events.append({**event})
            if event.get("eventId") in (None, ""):
                self._events[i]["eventId"] = str(uuid.uuid4())
            try:
                self._bodies[i] = encode(self._events[i])
            except BelfryError as error:
                self._errors[i] = error

    def run(self) -> list[Receipt]:
        """Return a receipt for each event, or raise BelfryError with those that have none."""
        try:
            for batch in self._batches():
                self._send(batch)
        except BelfryError as error:
            raise self._failed(error) from error.__cause__
        if self._errors:
            raise self._failed(self._errors[min(self._errors)])
        return [self._receipts[i] for i in range(len(self._events))]

    def _batches(self) -> Iterator[list[int]]:
        batch: list[int] = []
        size = 1  # of the array: a bracket, and each event with its comma or the other bracket
        for i, body in self._bodies.items():
            if batch and (len(batch) == MAX_BATCH_EVENTS or size + len(body) + 1 > MAX_BATCH_BYTES):
                yield batch
                batch, size = [], 1
            batch.append(i)
            size += len(body) + 1
        if batch:
            yield batch

    def _send(self, batch: list[int]) -> None:
        body = b"[" + b",".join(self._bodies[i] for i in batch) + b"]"
        try:
            answer = self._cluster.post("/events/1/events?handling=lenient", body, lambda a: self._answers(batch, a))
        except BelfryError as error:
            error.field = re.sub(r"^/[0-9]+", "", error.field)  # the position in the request
            if error.code not in ("invalid", "too_large"):
                raise
            if len(batch) == 1:
                self._errors[batch[0]] = error
            else:  # a node or proxy may be set to take less
                self._send(batch[: len(batch) // 2])
                self._send(batch[len(batch) // 2 :])
            return
        for i, receipt in zip(batch, answer["events"], strict=True):
            if receipt.get("conflict"):
                self._errors[i] = BelfryError("conflict", "/eventId", "belongs to another event: choose a new id")
            elif receipt["status"] == "REJECTED":
                code = "too_large" if receipt.get("tooLarge") else "invalid"
                self._errors[i] = BelfryError(code, receipt.get("field", ""), receipt.get("reason", ""))
            else:
                self._receipts[i] = cast(Receipt, receipt)

    def _answers(self, batch: list[int], answer: dict[str, Any]) -> bool:
        receipts = answer.get("events")
        if not isinstance(receipts, list) or len(receipts) != len(batch):
            return False
        for i, receipt in zip(batch, receipts, strict=True):
            match receipt:
                case {"status": "REJECTED"}:
                    pass
                case {"status": "ACCEPTED" | "DUPLICATE", "eventId": used} if used == self._events[i]["eventId"]:
                    pass
                case _:
                    return False
        return True

    def _failed(self, error: BelfryError) -> BelfryError:
        failures = []
        for i, event in enumerate(self._events):
            if i not in self._receipts:
                own = self._errors.get(i, error)
                failures.append(Failure(i, event, own.code, own.field, own.reason))
        return BelfryError(error.code, error.field, error.reason, error.retry_after, failures)
