"""Posts events to belfry, creates customers and makes portal links."""

from ._client import Client
from ._errors import BelfryError, Failure
from ._types import Event, PortalLink, PortalLinkOptions, Receipt, Webhook

__all__ = ["BelfryError", "Client", "Event", "Failure", "PortalLink", "PortalLinkOptions", "Receipt", "Webhook"]
