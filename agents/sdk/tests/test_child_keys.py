"""A later attempt finds the children that were created without a key."""

import time
from datetime import datetime, timedelta, timezone

import pytest

from devart import TaskFailed
from devart.testing import Rehearsal

TODAY = datetime.now(timezone.utc)


def children(monkeypatch, first, second):
    """Return the ids of the children with these titles, in two attempts that are two days apart."""
    harness, ids, clock = Rehearsal(), [], time.time

    def handle(task):
        titles = second if ids else first
        ids.append([harness.sdk.create_task(title, parent=task).id for title in titles])
        monkeypatch.setattr(time, "time", lambda: clock() + 2 * 86400)
        harness.sdk.request_approval("go on")

    harness.run(handle)
    return ids


def day(offset):
    return f"Report for {(TODAY + timedelta(days=offset)).date()}"


def test_identical_children_are_numbered_whatever_their_order(monkeypatch):
    first, second = children(monkeypatch, "AAB", "BAA")
    assert (len(set(first)), second) == (3, [first[2], *first[:2]])


def test_the_current_date_does_not_make_another_child(monkeypatch):
    first, second = children(monkeypatch, [day(0)], [day(2)])
    assert second == first


def test_a_date_that_is_today_in_only_one_attempt_is_data(monkeypatch):
    first, second = children(monkeypatch, [day(0), day(2)], [day(0), day(2), day(3)])
    assert (second[:2], len(set(second))) == (first, 3)


def test_the_child_of_another_day_is_not_returned(monkeypatch):
    with pytest.raises(TaskFailed, match="Give each child a key"):
        children(monkeypatch, [day(-9), day(-8)], [day(-8)])
