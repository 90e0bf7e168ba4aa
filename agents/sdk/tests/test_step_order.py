"""A step gives the value that it returned in every attempt: its types, and the order of keys."""

from __future__ import annotations

import asyncio
import os
import sys
from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock
from uuid import UUID

import pytest
from admin import Admin, Agent
from pydantic import BaseModel, Field, SecretStr
from stand_in import StandIn, json_answer

from devart import AgentSDK, Client, StepRefused, Task, TaskStopped
from devart.testing import Recording, Rehearsal, make_task, offline_environment


@dataclass(frozen=True)
class Line:
    price: float
    stock: dict[int, int]


class Order(BaseModel):
    lines: list[Line]
    total: Decimal


class Login(BaseModel):
    user: str
    password: str = Field(exclude=True)


class Account(BaseModel):
    key: SecretStr


class Connection:
    def __init__(self) -> None:
        self.key = "hunter2"


_RESULTS: dict[str, object] = {
    "float": 9.5,
    "large float": 1e20,
    "outline": {"introduction": {"zz": 1e20, "a": 1.0}, "body": [{"yy": 1, "b": 2}], "end": 1e-7},
    "numbers": [0.1, -0.0, 5e-324, 2**70, Decimal("1.10"), Decimal(5), Decimal("1E+3")],
    "stock": {7: 3},
    "nested": [{"by id": {UUID(int=1): (1, 2.0), None: {3}}}, Counter([7])],
    "no JSON": {(1, 2): b"\xff", "at": datetime(2026, 1, 2), "score": float("nan"), 1: "\0\ud800"},
    "order": Order(lines=[Line(0.2, {7: 3})], total=Decimal("0.20")),
    "moment": datetime(2026, 1, 2, tzinfo=UTC),
    "like a wrapper": {"devart:types": "1"},
    "like an awaitable": {"devart:awaited": 1},
}


def _replayed(result: object, **options: Any) -> Any:
    """Return what a step gives, after checking that a replay gives the same."""
    rehearsal, seen = Rehearsal(), []

    def handle(_: Task) -> None:
        seen.append(rehearsal.sdk.step("s", effect="pure", **options)(lambda: result))
        rehearsal.sdk.wait_for_event("later")

    rehearsal.run(handle)
    first, replayed = seen
    assert repr(first) == repr(replayed)
    return replayed


@pytest.mark.parametrize("effect", ["idempotent", "once"])
def test_a_replayed_result_keeps_its_key_order_and_types(
    admin: Admin, agent: Agent, client: Client, short_pauses: None, effect: str, tmp_path: Path
) -> None:
    seen: list[str] = []

    def steps(sdk: Client) -> str:
        return repr(
            {name: sdk.step(name, effect=effect)(lambda it=it: it) for name, it in _RESULTS.items()}
        )

    def handle(task: Task) -> None:
        seen.append(steps(client))
        if task.attempt == 1:
            raise TaskStopped

    task_id = admin.create_task(agent)
    client.run(handle, 2)
    (tmp_path / "record").write_bytes(admin.record(task_id))
    with mock.patch.dict(os.environ, offline_environment()), AgentSDK.from_env() as offline:
        seen.append(Recording(tmp_path / "record").run(lambda _: steps(offline)))
    assert seen == [repr(_RESULTS)] * 3

    items = admin._send("GET", f"/api/tasks/{task_id}/steps")["items"]
    shown = {it["key"]: it["result"] for it in items}
    assert (shown["float"], shown["outline"]["introduction"]) == (9.5, {"zz": 10**20, "a": 1})
    assert shown["stock"]["value"] == {"7": 3}


def test_a_rehearsal_keeps_the_types_of_async_steps() -> None:
    rehearsal = Rehearsal(crash_after=("order", "float"))

    async def handle(_: Task) -> object:
        return {
            name: await rehearsal.async_sdk.step(name, effect="pure")(
                lambda it=it: asyncio.sleep(0, it)
            )
            for name, it in _RESULTS.items()
        }

    assert repr(rehearsal.run(handle)) == repr(rehearsal.steps) == repr(_RESULTS)


def test_a_step_that_0_12_0_stored_keeps_its_decimals(api: StandIn) -> None:
    api.script("begin", json_answer(status="DONE", tries=1, result={"7": [9.5, 1e-7, 1e20, 3]}))
    with Client(api.url, "dva_x") as client:
        result = client.step("s", effect="pure", task=make_task())(pytest.fail)
    assert repr(result) == repr({"7": [Decimal("9.5"), Decimal("1E-7"), Decimal("1E+20"), 3]})


def test_a_converter_gets_the_json_form() -> None:
    assert _replayed(Line(0.2, {7: 3}), read=repr) == "{'price': 0.2, 'stock': {'7': 3}}"


def test_a_result_whose_class_is_gone_needs_a_converter(monkeypatch: pytest.MonkeyPatch) -> None:
    rehearsal, line = Rehearsal(), Line(0.2, {})

    def run(**options: Any) -> object:
        return rehearsal.run(
            lambda _: rehearsal.sdk.step("s", effect="once", **options)(lambda: line)
        )

    assert run() == line
    monkeypatch.delattr(sys.modules[__name__], "Line")
    with pytest.raises(StepRefused, match=r"Line does not exist.*read="):
        run()
    assert run(read=dict) == {"price": 0.2, "stock": {}}


def test_what_a_class_keeps_out_of_its_json_is_not_stored() -> None:
    assert _replayed(Login(user="ada", password="hunter2")) == {"user": "ada"}
    assert _replayed(Account(key=SecretStr("hunter2"))) == {"key": "**********"}
    with pytest.raises(StepRefused, match="a Connection is not JSON serializable"):
        _replayed(Connection())


def test_keys_that_cannot_keep_their_type_are_refused() -> None:
    with pytest.raises(StepRefused, match=r"has the type int.*write str\(key\)"):
        _replayed({7: Login(user="ada", password="hunter2")})


def test_a_large_result_is_stored_without_its_readable_copy() -> None:
    result = {7: "x" * 900_000}
    assert _replayed(result) == result
