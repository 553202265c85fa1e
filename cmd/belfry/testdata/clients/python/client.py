"""Uses a node with the client that openapi-python-client generates."""

import sys
from http import HTTPStatus
from typing import TypeVar

from belfry_api import AuthenticatedClient, models
from belfry_api.api.events import publish_events
from belfry_api.api.profiles import create_profile
from belfry_api.api.subscriptions import create_subscription
from belfry_api.types import Response

T = TypeVar("T")
url, key, hook = sys.argv[1:]
node = AuthenticatedClient(url, key)


def must(response: Response[T]) -> T | None:
    """Return the body of a success. The client raises nothing for a status that the document lists."""
    if response.status_code >= HTTPStatus.MULTIPLE_CHOICES:
        sys.exit(f"{response.status_code} {response.content!r}")
    return response.parsed


def event(name: str) -> models.EventIn:
    """Return an event with that id."""
    return models.EventIn.from_dict({"eventId": name, "channel": "SMS", "event": "DELIVERY", "payload": {"messageId": name}})


profile = models.ProfileCreateFull.from_dict({"profileId": "py", "webhook": {"notifyUrl": hook}})
must(create_profile.sync_detailed(client=node, body=profile))
subscription = models.SubscriptionCreate.from_dict({"subscriptionId": "py", "events": ["DELIVERY"], "profile": {"profileId": "py"}})
must(create_subscription.sync_detailed(models.Channel.SMS, client=node, body=subscription))
for body in (event("py-1"), [event("py-2"), event("py-3")]):
    receipts = must(publish_events.sync_detailed(client=node, body=body))
    assert isinstance(receipts, models.Receipts)
    print(*(f"{receipt.event_id} {receipt.deliveries}" for receipt in receipts.events))
refused = publish_events.sync(client=AuthenticatedClient(url, "wrong"), body=event("py-4"))
assert isinstance(refused, models.Problem)
print(refused.code)
