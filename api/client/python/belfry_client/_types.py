"""The API's JSON objects, with the API's names. Every node explains the fields at /docs."""

from collections.abc import Mapping, Sequence
from typing import Literal, TypedDict


class Webhook(TypedDict, total=False):
    """Sends an event to a URL of its own instead of its subscriptions, or nowhere."""

    url: str
    contentType: str
    notify: bool


class _RequiredOfEvent(TypedDict):
    event: str
    payload: Mapping[str, object]


class Event(_RequiredOfEvent, total=False):
    """An event to post. `event` names its type, and `payload` is what the webhook gets."""

    eventId: str
    """Makes a repeat safe. Set your own if you may post the event again after a restart."""
    accountId: str
    """The customer. Omit it for the key's own account: an empty string or None is rejected."""
    channel: str
    """May be omitted if exactly one of your own channels has the event type."""
    occurredAt: str
    """A time with its zone, such as `datetime.now(timezone.utc).isoformat()`."""
    orderingKey: str
    format: str
    applicationId: str
    entityId: str
    callsConfigurationId: str
    resource: str
    user: str
    webhook: Webhook


class Receipt(TypedDict):
    """Confirms that an event is stored durably."""

    eventId: str
    status: Literal["ACCEPTED", "DUPLICATE"]
    """DUPLICATE if an earlier request with this event was accepted."""
    deliveries: int
    """0 if no subscription matched."""


class PortalLinkOptions(TypedDict, total=False):
    """What a portal link allows and shows."""

    createAccount: bool
    embedded: bool
    expiresInSeconds: int
    profileId: str
    returnUrl: str
    scopes: Sequence[str]
    theme: Literal["light", "dark", "system"]


class PortalLink(TypedDict):
    """A single-use link to a customer's portal. Treat `url` as a password."""

    url: str
    linkId: str
    scopes: list[str]
    expiresAt: str
