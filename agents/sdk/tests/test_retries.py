"""An error of the API that a handler lets propagate is retried only if a retry can fix it."""

from __future__ import annotations

import uuid

import pytest
from flaky_server import problem
from stand_in import StandIn, json_answer

from devart import Client


@pytest.mark.parametrize(
    ("status", "code", "retryable"),
    [
        (404, "not_found", False),
        (422, "invalid_argument", False),
        (402, "price_unknown", False),
        (402, "no_estimate", False),
        (402, "budget_exceeded", True),
        (409, "conflict", True),
    ],
)
def test_a_refused_reservation(api: StandIn, status: int, code: str, retryable: bool) -> None:
    api.offer()
    api.script("dispatch", problem(status, code))
    with Client(api.url, "dva_key") as client:
        client.run(lambda _: client.reserve("gpt", "0.1"), 1)
    assert api.asked("report-failure")[0]["retryable"] is retryable


def test_a_sandbox_that_is_gone_is_retried(api: StandIn) -> None:
    def handle(_: object) -> None:
        with client.sandbox() as box:
            box.run(["true"])

    api.offer()
    box_id = str(uuid.uuid4())
    running = json_answer(
        id=box_id, status="RUNNING", runner="local", expires_at=None, phase_reason=None, reason=None
    )
    api.script("request-sandbox", running)
    api.script(box_id, running, running)
    api.script("exec", problem(404, "not_found"))
    with Client(api.url, "dva_key") as client:
        client.run(handle, 1)
    [failure] = api.asked("report-failure")
    assert ("NotFound" in failure["error"], failure["retryable"]) == (True, True)
