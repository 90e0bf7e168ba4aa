"""The values of Python in results and payloads."""

from __future__ import annotations

import dataclasses
import json
import sys
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from decimal import Decimal, DecimalException, Inexact, InvalidOperation, Rounded, localcontext
from enum import Enum, IntEnum
from pathlib import PurePosixPath
from typing import Any, NamedTuple
from uuid import UUID

import pytest
from admin import Agent
from flaky_server import problem
from stand_in import StandIn

from devart import BudgetRefused, Client, Task, TaskHandle, TaskRecord, json_form
from devart._core import exact_json
from devart._core.text import first_not_storable
from devart.testing import make_task

_ID = UUID("0199f000-0000-7000-8000-000000000001")


class Colour(Enum):
    RED = "red"


class Level(IntEnum):
    HIGH = 3


class Pair(NamedTuple):
    left: int
    right: int


@dataclasses.dataclass
class Inner:
    at: datetime


@dataclasses.dataclass(frozen=True)
class Finding:
    id: UUID
    colours: frozenset[Colour]
    inner: Inner
    cost: Decimal


class Proxy(Mapping[str, int]):
    def __getitem__(self, key: str) -> int:
        return 1

    def __iter__(self) -> Iterator[str]:
        return iter(["a"])

    def __len__(self) -> int:
        return 1


_NOON = datetime(2026, 11, 28, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("value", "form"),
    [
        (_NOON, "2026-11-28T12:00:00+00:00"),
        (date(2026, 11, 28), "2026-11-28"),
        (time(12, 30), "12:30:00"),
        (timedelta(minutes=1), 60),
        (timedelta(microseconds=-1), Decimal("-0.000001")),
        (_ID, str(_ID)),
        (PurePosixPath("a/b"), "a/b"),
        (Colour.RED, "red"),
        (Level.HIGH, 3),
        ({3, 1, 2}, [1, 2, 3]),
        ({"b", "a"}, ["a", "b"]),
        (Pair(1, 2), [1, 2]),
        (Proxy(), {"a": 1}),
        pytest.param(10**6000, Decimal(10**6000), id="huge"),
        (Decimal("1.10"), Decimal("1.10")),
        (
            Finding(_ID, frozenset({Colour.RED}), Inner(_NOON), Decimal("0.1")),
            {
                "id": str(_ID),
                "colours": ["red"],
                "inner": {"at": "2026-11-28T12:00:00+00:00"},
                "cost": Decimal("0.1"),
            },
        ),
    ],
)
def test_values_have_a_form(value: Any, form: Any) -> None:
    assert json_form(value) == form


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        (datetime(2026, 11, 28), "without a time zone"),
        ({"stock": {7: 3}}, r"a key of the value\.stock has the type int.*str\(key\)"),
        ({_ID: 1}, "has the type UUID"),
        ({(1, 2): 3}, "a key of the value"),
        (Finding, "a type is not JSON serializable"),
        (lambda: None, "a function is not JSON serializable"),
        ((n for n in range(3)), "a generator is not JSON serializable"),
        (Decimal("sNaN"), "sNaN"),
        (float("-inf"), "-inf"),
        ({"a": ["x\ud800"]}, r"the value\.a\[0\]"),
        ({"a\0": 1}, "a key of the value"),
    ],
)
def test_what_has_no_form_is_refused_with_its_place(value: Any, reason: str) -> None:
    with pytest.raises((TypeError, ValueError), match=reason):
        json_form(value)


def test_keys_become_text_on_request() -> None:
    form = json_form({Colour.RED: 1, _ID: 2, 3: None}, any_keys=True)
    assert form == {"red": 1, str(_ID): 2, "3": None}
    with pytest.raises(ValueError, match="duplicate key '1'"):
        json_form({1: "a", "1": "b"}, any_keys=True)


def test_a_result_or_a_payload_with_other_keys_than_strings_is_refused(api: StandIn) -> None:
    api.offer()
    with Client(api.url, "dva_key") as client:
        client.run(lambda _: {7: 3}, max_tasks=1)
        with pytest.raises(TypeError, match="a key of payload"):
            client.create_task("T", payload={7: 3})
        with pytest.raises(TypeError, match="a key of payload"):
            client.emit_event("counted", {7: 3})
    [failure] = api.asked("report-failure")
    assert "write str(key)" in failure["error"]


def test_the_fractions_of_a_users_json_are_floats_and_amounts_are_decimals(
    create: Callable[..., TaskHandle], client: Client, agent: Agent
) -> None:
    data, seen = {"weights": [0.2]}, []

    def handle(task: Task) -> object:
        if task.title == "Child":
            return task.payload
        capabilities = [agent.capability]
        client.create_task("Child", parent=task, payload=data, required_capabilities=capabilities)
        [child] = client.wait_for_children()
        client.emit_event("weighed", data, key=task.id)
        event = client.wait_for_event("weighed", task.id)
        answer = client.ask("Weights?", schema={"type": "object", "default": data})
        seen.extend(
            [task.payload, child.result, client.task(child.id).payload, event.payload, answer]
        )
        return data

    task = create("Parent", payload=data)
    client.run(handle, max_tasks=3)
    question = task.question()
    task.answer(question, data)
    client.run(handle, max_tasks=1)
    *_, end = task.stream()
    seen += [question.schema["default"], task.result(), end.data["result"]]
    assert [json.dumps(it) for it in seen] == ['{"weights": [0.2]}'] * 8
    row = {"id": "t", "title": "T", "status": "TODO", "priority": "LOW", "attempt": 0}
    record = TaskRecord.from_json({**row, "estimated_cost_usd": Decimal("0.2")})
    assert record.estimated_cost_usd == Decimal("0.2")


def test_a_value_nested_too_deeply_is_refused() -> None:
    value: list[Any] = []
    for _ in range(100_000):
        value = [value]
    with pytest.raises(ValueError, match="nested too deeply"):
        json_form(value)


def test_a_hook_gives_a_form_to_what_has_none(api: StandIn) -> None:
    def hook(value: Any) -> Any:
        if isinstance(value, complex):
            return {"re": Decimal(str(value.real)), "im": Decimal(str(value.imag))}
        raise TypeError(f"no form for a {type(value).__name__}")

    with Client(api.url, "dva_key", json_hook=hook) as client:
        client.complete(make_task(), {"z": 1 + 2j})
        client.create_task("T", payload=[2j])
        with pytest.raises(TypeError, match="no form for a object"):
            client.complete(make_task(), object())
    assert api.asked("status")[0]["result"] == {"z": {"re": 1, "im": 2}}
    assert api.asked("tasks")[0]["payload"] == [{"re": 0, "im": 2}]


def test_a_result_is_gone_through_once(api: StandIn, monkeypatch: pytest.MonkeyPatch) -> None:
    seen: list[str] = []

    def look(text: str) -> str | None:
        seen.append(text)
        return first_not_storable(text)

    # The package has a function of the module's name.
    monkeypatch.setattr(sys.modules["devart._core.json_form"], "first_not_storable", look)
    api.offer()
    with Client(api.url, "dva_key") as client:
        client.run(lambda _: {"list": ["once", Decimal("0.10")]}, max_tasks=1)
        client.complete(make_task(), ["by hand"])
        client.create_task("T", payload={"n": ["child"]})
    assert [seen.count(text) for text in ("once", "by hand", "child")] == [1, 1, 1]
    assert api.asked("status")[0]["result"] == {"list": ["once", Decimal("0.10")]}


@pytest.mark.parametrize("trap", [Inexact, Rounded, None])
def test_no_setting_of_the_callers_changes_a_number(
    api: StandIn, trap: type[DecimalException] | None
) -> None:
    api.script("dispatch", problem(402, "budget_exceeded"))
    with localcontext() as context, Client(api.url, "dva_key") as client:
        context.prec = 3
        context.traps[InvalidOperation] = trap is not None
        if trap is not None:
            context.traps[trap] = True
        seconds = json_form(timedelta(seconds=123_456, microseconds=789))
        assert str(seconds) == "123456.000789"
        assert str(exact_json.decode(b"123456.000789")) == "123456.000789"
        with pytest.raises(ValueError, match="is out of range"):
            exact_json.decode(b"1e99999999999999999999")
        with pytest.raises(BudgetRefused), client.spend("s", estimate=1234.5678901):
            pass
    assert str(api.asked("dispatch")[0]["estimate_usd"]) == "1234.567891"


def test_a_zone_that_tells_no_offset_is_none() -> None:
    class Nowhere(tzinfo):
        def utcoffset(self, _: datetime | None) -> None:
            return None

        dst = tzname = utcoffset

    with pytest.raises(ValueError, match="without a time zone"):
        json_form(datetime(2020, 1, 1, tzinfo=Nowhere()))
