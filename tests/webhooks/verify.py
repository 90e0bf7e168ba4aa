"""Checks recorded requests with the official library, and against the OpenAPI document."""

import json
import sys
from pathlib import Path

import jsonschema  # type: ignore[import-untyped, unused-ignore]
import pytest
from standardwebhooks.webhooks import Webhook, WebhookVerificationError

given = json.loads(Path(sys.argv[1]).read_text())
for request in given["requests"]:
    for secret in given["secrets"]:
        event = Webhook(secret).verify(request["body"], request["headers"])
        with pytest.raises(WebhookVerificationError):
            Webhook(secret).verify(request["body"] + " ", request["headers"])
    name = "alert.*" if event["type"].startswith("alert.") else event["type"]
    schema = given["webhooks"][name]["post"]["requestBody"]["content"]["application/json"]["schema"]
    jsonschema.validate(event, schema)
    if "kind" not in event["data"]:
        assert set(event["data"]) == set(schema["properties"]["data"]["properties"]), event
