"""The calls of a platform's backend."""

import os
import re
import ssl
from collections.abc import Iterable, Sequence
from urllib.parse import quote

from ._cluster import Cluster
from ._errors import BelfryError
from ._events import Posting, encode
from ._http import Node
from ._types import Event, PortalLink, PortalLinkOptions, Receipt

DEFAULT_RETRY_FOR = 60.0
DEFAULT_TIMEOUT = 30.0
MAX_SECONDS = 86_400


class Client:
    """Calls one belfry cluster. Threads can share it. Every failure raises BelfryError."""

    def __init__(
        self,
        urls: str | Sequence[str],
        key: str,
        *,
        retry_for: float = DEFAULT_RETRY_FOR,
        timeout: float = DEFAULT_TIMEOUT,
        ca_file: str | os.PathLike[str] | None = None,
    ) -> None:
        """Check the settings, without contacting a node.

        Args:
            urls: The address of each node, or of a load balancer, such as "http://127.0.0.1:8600".
            key: An API key.
            retry_for: The seconds for which a request is repeated. With 0, each node is tried once.
            timeout: The seconds that one node has to respond.
            ca_file: A PEM file with the certificate authorities to trust in place of the system's.
        """
        if not isinstance(key, str) or not re.fullmatch(r"[!-~]([ -~]*[!-~])?", key):
            raise BelfryError("invalid", "key", "must be an API key, without a line break or spaces around it")
        if not urls:
            raise BelfryError("invalid", "urls", "must name at least one node, such as http://127.0.0.1:8600")
        if not 0 <= retry_for <= MAX_SECONDS:
            raise BelfryError("invalid", "retry_for", f"must be from 0 to {MAX_SECONDS} seconds")
        if not 0 < timeout <= MAX_SECONDS:
            raise BelfryError("invalid", "timeout", f"must be above 0 and at most {MAX_SECONDS} seconds")
        try:
            tls = ssl.create_default_context(cafile=ca_file)
        except OSError as error:
            raise BelfryError("invalid", "ca_file", f"must be a PEM file with certificates: {error}") from None
        nodes = [Node(url, key, timeout, tls) for url in ([urls] if isinstance(urls, str) else urls)]
        self._cluster = Cluster(nodes, retry_for)

    def publish(self, event: Event) -> Receipt:
        """Post an event, and return once it is stored durably. It gets an eventId if it has none."""
        return self.publish_many([event])[0]

    def publish_many(self, events: Iterable[Event]) -> list[Receipt]:
        """Post any number of events in order, and return their receipts.

        A rejected event does not stop the others. Unless all are accepted, this raises an error whose
        `failures` lists the rest.
        """
        return Posting(self._cluster, events).run()

    def create_customer(self, account_id: str, name: str = "") -> bool:
        """Create a customer's account, unless it exists.

        Returns False if it existed, which may be due to a request of this call whose response was lost.
        """
        body = encode({"accountId": account_id, "name": name})
        try:
            self._cluster.post("/accounts/1/accounts", body, lambda a: {"accountId", "createdAt"} <= a.keys())
        except BelfryError as error:
            if error.code != "already_exists":
                raise
            return False
        return True

    def create_portal_link(self, account_id: str, options: PortalLinkOptions | None = None) -> PortalLink:
        """Return a link that signs a customer in to the portal once."""
        if not isinstance(account_id, str) or account_id in ("", ".", ".."):
            raise BelfryError("invalid", "/accountId", "must be the customer's id, as a string")
        path = f"/accounts/1/accounts/{quote(account_id, safe='')}/portal-links"
        link = self._cluster.post(path, encode(options or {}), lambda a: PortalLink.__required_keys__ <= a.keys())
        return PortalLink(url=link["url"], linkId=link["linkId"], scopes=link["scopes"], expiresAt=link["expiresAt"])
