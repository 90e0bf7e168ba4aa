"""Checks the trace in Phoenix. Arguments: its URL, and the ledger's tokens and cost as JSON."""

import json
import sys
import time
from typing import Any
from urllib.request import ProxyHandler, Request, build_opener

QUERY = """{ projects { edges { node { spans(first: 100) { edges { node {
    name spanKind statusCode tokenCountPrompt tokenCountCompletion attributes context { traceId }
    cumulativeTokenCountTotal
} } } } } } }"""
SPANS = 13


def read_spans() -> list[dict[str, Any]]:
    """Return the spans as Phoenix's own pages read them."""
    body = json.dumps({"query": QUERY}).encode()
    request = Request(f"{sys.argv[1]}/graphql", body, {"content-type": "application/json"})
    with build_opener(ProxyHandler({})).open(request, timeout=60) as response:
        result = json.load(response)
    assert "errors" not in result, result
    projects = result["data"]["projects"]["edges"]
    return [span["node"] for project in projects for span in project["node"]["spans"]["edges"]]


# Phoenix stores spans after it has accepted them.
deadline = time.monotonic() + 60
while len(spans := read_spans()) < SPANS and time.monotonic() < deadline:
    time.sleep(0.5)
assert len(spans) == SPANS, spans
assert len({span["context"]["traceId"] for span in spans}) == 1, spans

attempts, chats, tools = (
    [span for span in spans if span["spanKind"] == kind] for kind in ("agent", "llm", "tool")
)
assert (len(attempts), len(chats), len(tools)) == (3, 2, 2), spans
assert [span["statusCode"] for span in attempts].count("ERROR") == 1, attempts
by_name = {span["name"]: span for span in spans}
assert "APPROVED" in by_name["approval mail/send_email"]["attributes"], spans

input_tokens, output_tokens, _ = json.loads(sys.argv[2])
assert sum(span["tokenCountPrompt"] or 0 for span in chats) == input_tokens > 0, chats
assert sum(span["tokenCountCompletion"] or 0 for span in chats) == output_tokens > 0, chats
assert by_name["task refund"]["cumulativeTokenCountTotal"] == input_tokens + output_tokens, spans
messages = json.loads(chats[0]["attributes"])["llm"]["input_messages"]
assert "a confidential prompt" in json.dumps(messages), messages
