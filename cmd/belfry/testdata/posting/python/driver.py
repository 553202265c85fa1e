"""Makes the calls that a test writes to it, each in a thread. The type driver in cmd/belfry describes the lines."""

import dataclasses
import json
import sys
import threading
import traceback
from typing import Any

from belfry_client import BelfryError, Client

settings = json.loads(sys.argv[1])
belfry = Client(
    settings["urls"],
    settings["key"],
    retry_for=settings["retryFor"],
    timeout=settings.get("timeout", 30),
    ca_file=settings.get("caFile"),
)
writing = threading.Lock()


def _result(call: dict[str, Any]) -> dict[str, object]:
    if "customer" in call:
        return {"created": belfry.create_customer(call["customer"], "Zoë Ltd")}
    if "portal" in call:
        return {"link": belfry.create_portal_link(call["portal"], {"embedded": True})}
    if len(call["events"]) == 1:
        return {"receipts": [belfry.publish(call["events"][0])]}
    return {"receipts": belfry.publish_many(call["events"])}


def _answer(call: dict[str, Any]) -> None:
    try:
        reply = _result(call)
    except BelfryError as error:
        details = {
            "code": error.code,
            "field": error.field,
            "reason": error.reason,
            "retryAfter": error.retry_after,
            "failures": [dataclasses.asdict(failure) for failure in error.failures],
            "text": traceback.format_exc() + repr(error),
        }
        reply = {"error": details}
    except Exception:
        reply = {"error": {"text": traceback.format_exc()}}
    with writing:
        print(json.dumps({"id": call["id"], **reply}), flush=True)


for line in sys.stdin.buffer:
    threading.Thread(target=_answer, args=[json.loads(line)]).start()
