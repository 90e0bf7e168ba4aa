"""Actions that people decide about, in rehearsals, and what is asked of the API."""

from __future__ import annotations

import hashlib
from decimal import Decimal
from typing import Any

import pytest
from stand_in import StandIn, json_answer

from devart import Client, Conflict, Task, TaskWaits
from devart.testing import Rehearsal, make_task

_APPROVED = {"id": "1", "status": "APPROVED", "decision": "approve", "note": "go"}


def test_an_approved_action_happens_once_wherever_the_agent_dies() -> None:
    done: list[str] = []
    rehearsal = Rehearsal(crash_after=("after",))

    def handle(_: Task) -> object:
        approval = rehearsal.sdk.request_approval("make deploy")
        if not approval.used:
            rehearsal.sdk.use_approval(approval, "make deploy")
            done.append("make deploy")
        rehearsal.sdk.step("after", effect="pure")(lambda: None)
        return approval.approved

    assert rehearsal.run(handle) is True
    assert done == ["make deploy"]
    assert rehearsal.attempts == 3


def test_what_is_sent_back_is_asked_otherwise() -> None:
    asked: list[object] = []

    def people(question: Any) -> str:
        asked.append(question["action"])
        return "approve" if "staging" in question["action"] else "revise"

    rehearsal = Rehearsal(people=people)

    def handle(_: Task) -> object:
        approval = rehearsal.sdk.request_approval("deploy production")
        if approval.decision == "revise":
            approval = rehearsal.sdk.request_approval("deploy staging")
        return [approval.status, approval.decision]

    assert rehearsal.run(handle) == ["APPROVED", "approve"]
    assert asked == ["deploy production", "deploy staging"]


def test_one_other_byte_is_refused() -> None:
    rehearsal = Rehearsal()

    def handle(_: Task) -> None:
        approval = rehearsal.sdk.request_approval(b"\xff\x00")
        with pytest.raises(Conflict):
            rehearsal.sdk.use_approval(approval, b"\xff\x01")
        rehearsal.sdk.use_approval(approval, b"\xff\x00")
        with pytest.raises(Conflict):
            rehearsal.sdk.use_approval(approval, b"\xff\x00")

    rehearsal.run(handle)


def test_the_task_leaves_while_people_decide(api: StandIn) -> None:
    api.script("approvals", json_answer(id="1", status="PENDING"))
    with Client(api.url, "dva_x") as client:
        task = make_task()
        with pytest.raises(TaskWaits, match="for approval of a byte"):
            client.request_approval(
                b"\xff", task=task, summary="a byte", cost="0.5", expires_in=60.5
            )
        assert task.reported
    (body,) = api.asked("approvals")
    assert body["action"] == {"base64": "/w=="}
    assert body["expires_in_seconds"] == 61
    assert body["cost_usd"] == Decimal("0.5")
    assert body["lease_token"] == task.lease_token


def test_the_digest_is_of_what_is_really_sent(api: StandIn) -> None:
    api.script("approvals", json_answer(**_APPROVED))
    api.script("use", json_answer(**_APPROVED, consumed_at="2030-01-01T00:00:00Z"))
    with Client(api.url, "dva_x") as client:
        approval = client.request_approval("ls", task=make_task())
        assert (approval.approved, approval.note, approval.used) == (True, "go", False)
        assert client.use_approval(approval, "ls -l").used
    assert api.asked("use") == [{"digest": hashlib.sha256(b"ls -l").hexdigest()}]


def test_what_makes_no_sense_is_refused_before_anybody_is_asked() -> None:
    client, task = Client("http://127.0.0.1:1", "dva_x"), make_task()
    for arguments in ({"kind": "dance"}, {"quorum": 0}, {"expires_in": -1}, {"key": ""}):
        with pytest.raises(ValueError, match="must"):
            client.request_approval("ls", task=task, **arguments)
    with pytest.raises(TypeError):
        client.request_approval({"a": 1}, task=task)  # type: ignore[arg-type]
    with pytest.raises(RuntimeError):
        client.request_approval("ls")
