"""A later attempt finds the children that were created without a key."""

import time
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from devart import Task, TaskFailed
from devart.testing import Rehearsal

TODAY = datetime.now(UTC)


def children(
    monkeypatch: pytest.MonkeyPatch, first: Sequence[str], second: Sequence[str], answer: str = ""
) -> list[list[str]]:
    """Return the ids of the children with these titles, in two attempts that are two days apart."""

    def decide(request: Mapping[str, Any]) -> str:
        assert answer or request["action"] == "go on"
        return answer or "approve"

    harness, clock = Rehearsal(people=decide), time.time
    ids: list[list[str]] = []

    def handle(task: Task) -> None:
        titles = second if ids else first
        ids.append([harness.sdk.create_task(title, parent=task).id for title in titles])
        monkeypatch.setattr(time, "time", lambda: clock() + 2 * 86400)
        harness.sdk.request_approval("go on")

    harness.run(handle)
    return ids


def day(offset: int) -> str:
    return f"Report for {(TODAY + timedelta(days=offset)).date()}"


def test_identical_children_are_numbered_whatever_their_order(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    first, second = children(monkeypatch, "AAB", "BAA")
    assert (len(set(first)), second) == (3, [first[2], *first[:2]])


def test_the_current_time_does_not_make_another_child(monkeypatch: pytest.MonkeyPatch) -> None:
    now = datetime.now(UTC)
    first, second = children(monkeypatch, [str(now)], [str(now + timedelta(days=2))])
    assert second == first


@pytest.mark.parametrize("answer", ["approve", "reject"])
def test_a_user_decides_about_a_child_with_the_current_date(
    monkeypatch: pytest.MonkeyPatch, answer: str
) -> None:
    first, second = children(monkeypatch, [day(0)], [day(2)], answer)
    assert (second == first) == (answer == "reject")


def test_another_child_is_found_if_it_exists(monkeypatch: pytest.MonkeyPatch) -> None:
    first, second = children(monkeypatch, [day(1), day(2)], [day(2), day(1)], "approve")
    assert second == first[::-1]


def test_a_date_that_is_today_in_only_one_attempt_is_data(monkeypatch: pytest.MonkeyPatch) -> None:
    first, second = children(monkeypatch, [day(0), day(2)], [day(0), day(2), day(3)])
    assert (second[:2], len(set(second))) == (first, 3)


def test_the_child_of_another_day_is_not_returned(monkeypatch: pytest.MonkeyPatch) -> None:
    first, second = children(monkeypatch, [day(-9), day(-8)], [day(-8)], "approve")
    assert second == first[1:]


def test_the_child_of_another_time_is_not_returned(monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(TaskFailed, match="Give each child a key"):
        children(monkeypatch, [f"{day(-9)} 10:00"], [f"{day(-8)} 10:00"])


def test_a_catch_up_loop_continues_on_a_later_day(monkeypatch: pytest.MonkeyPatch) -> None:
    first, second = children(monkeypatch, [day(-2), day(0)], [day(0), day(2)], "approve")
    assert (second[0], len({*first, *second})) == (first[1], 3)


@pytest.mark.parametrize("offset", [0, -5])
@pytest.mark.parametrize("answer", ["approve", "reject"])
def test_an_answer_applies_although_it_arrives_a_day_later(
    monkeypatch: pytest.MonkeyPatch, answer: str, offset: int
) -> None:
    asked: list[str] = []

    def decide(request: Mapping[str, Any]) -> str:
        asked.append(request["action"])
        assert len(asked) <= 2
        return answer

    def handle(task: Task) -> None:
        titles.append(harness.sdk.create_task(day(len(asked) + offset), parent=task).title)
        harness.sdk.request_approval("go on")

    harness = Rehearsal(people=decide)
    titles: list[str] = []
    monkeypatch.setattr(time, "time", lambda: TODAY.timestamp() + len(asked) * 86400)
    harness.run(handle)
    assert titles == [day(offset), day(offset + 2 * (answer == "approve"))]
