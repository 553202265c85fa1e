"""What a call raises."""

import dataclasses
from collections.abc import Sequence

from ._types import Event


@dataclasses.dataclass(frozen=True)
class Failure:
    """An event without a receipt, and why."""

    index: int
    """Its position in the call."""
    event: Event = dataclasses.field(repr=False)
    """A copy with the eventId that was used, which is safe to post again."""
    code: str
    field: str
    reason: str


class BelfryError(Exception):
    """A call did not succeed.

    Attributes:
        code: The API's error code, such as "invalid". After "unknown_outcome", the call may have taken effect.
        field: What is wrong, such as "/payload", or "".
        reason: The explanation in English.
        retry_after: The seconds that the server asked to wait, or 0.
        failures: Each event of the call that has no receipt. The others were accepted.
    """

    def __init__(
        self, code: str, field: str, reason: str, retry_after: float = 0, failures: Sequence[Failure] = ()
    ) -> None:
        """Keep the arguments as attributes."""
        super().__init__(code, field, reason)  # pickle, and so a task queue, makes the error again from these
        self.code = code
        self.field = field
        self.reason = reason
        self.retry_after = retry_after
        self.failures = failures

    def __str__(self) -> str:
        """Return code, field and reason in one line."""
        return ": ".join(part for part in (self.code, self.field, self.reason) if part)
