"""A lost lease ends an async handler, and is visible in a plain one."""

from __future__ import annotations

import asyncio
import copy
import logging
import pickle
import threading
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime

import pytest
from stand_in import StandIn

from devart import Client, Heartbeat, Task
from devart.testing import make_task


@pytest.fixture
def client(api: StandIn) -> Iterator[Client]:
    with Client(api.url, "dva_key", retry_seconds=0.2) as client:
        yield client


def test_an_async_handler_is_cancelled_and_may_clean_up(api: StandIn, client: Client) -> None:
    token = api.offer()
    ended: list[str] = []

    async def handle(_: Task) -> None:
        api.lost.add(token)
        try:
            await asyncio.sleep(60)
        except asyncio.CancelledError:
            await asyncio.sleep(0.05)
            ended.append("cancelled")
            raise

    client.run(handle, max_tasks=1, heartbeat_seconds=0.1)
    assert ended == ["cancelled"]
    assert api.asked("status") == api.asked("report-failure") == []


def test_a_plain_handler_sees_it(api: StandIn, client: Client) -> None:
    token = api.offer()
    seen: list[bool] = []

    def handle(task: Task) -> None:
        api.lost.add(token)
        seen.append(copy.copy(task).lease_lost.wait(15))

    client.run(handle, max_tasks=1, heartbeat_seconds=0.1)
    assert seen == [True]
    assert api.asked("status") == []


def test_the_slot_is_freed_when_the_handler_has_returned(api: StandIn, client: Client) -> None:
    lost, _ = api.offer(), api.offer()
    freed_meanwhile: list[object] = []

    def handle(task: Task) -> None:
        if task.lease_token == lost:
            api.lost.add(lost)
            task.lease_lost.wait(15)
            freed_meanwhile.extend(api.asked("free-slot"))

    client.run(handle, max_tasks=2, heartbeat_seconds=0.1)
    assert freed_meanwhile == []
    assert api.asked("free-slot") == [{"lease_token": lost}]
    assert len(api.asked("status")) == 1


class _Clock:
    """The machine's clock, which can be put forward.

    As it looks to a thread that cannot run, for what another one does without leaving it the Python
    interpreter.
    """

    def __init__(self) -> None:
        self.ahead_seconds = 0.0

    def monotonic(self) -> float:
        """Tell the time as `time.monotonic` does."""
        return time.monotonic() + self.ahead_seconds


def test_a_handler_that_holds_the_interpreter_is_told_so_once(
    api: StandIn,
    client: Client,
    eventually: Callable[[Callable[[], bool]], None],
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    clock = _Clock()
    monkeypatch.setattr("devart._worker.heartbeat.time", clock)
    task = make_task()
    lease_seconds = (task.lease_expires_at - datetime.now(UTC)).total_seconds()
    heartbeat = Heartbeat(client, interval_seconds=0.1)

    def beats_again() -> None:
        seen = len(api.asked("heartbeat"))
        # The second of them is sent after a wait that began meanwhile.
        eventually(lambda: len(api.asked("heartbeat")) > seen + 1)

    def hold_for_a_lease() -> None:
        clock.ahead_seconds += lease_seconds + 1
        beats_again()

    def told() -> list[str]:
        return [one for one in caplog.messages if "held the GIL" in one]

    with caplog.at_level(logging.WARNING), heartbeat, heartbeat.hold(task):
        beats_again()
        assert not told()
        # It may come just when no heartbeat waits for the next one.
        for _ in range(20):
            hold_for_a_lease()
            if told():
                break
        for _ in range(2):
            hold_for_a_lease()
    assert len(told()) == 1


def test_copies_share_the_flag_and_pickles_tell_it(client: Client) -> None:
    task = make_task({"n": 1})
    shallow, deep = copy.copy(task), copy.deepcopy(task)
    sent = pickle.loads(pickle.dumps(task))
    assert (sent.id, sent.lease_token, sent.payload) == (task.id, task.lease_token, {"n": 1})
    task.lease_lost.set()
    assert shallow.lease_lost.is_set()
    assert deep.lease_lost.is_set()
    assert not sent.lease_lost.is_set()
    assert pickle.loads(pickle.dumps(task)).lease_lost.is_set()
    with pytest.raises(TypeError, match="cannot be pickled"):
        pickle.dumps(client)


def test_a_blocked_handler_loses_its_slot(api: StandIn, client: Client) -> None:
    stuck, following = api.offer(), api.offer()
    released = threading.Event()
    seen: list[str] = []

    def handle(task: Task) -> None:
        if task.id == stuck:
            while not any(it["detail"].get("full_at") == 1 for it in api.asked("heartbeat")):
                time.sleep(0.05)
            api.lost.add(stuck)
            released.wait(60)
        seen.append(task.id)

    client.run(handle, max_tasks=2, heartbeat_seconds=0.1, abandon_seconds=0.1)
    assert seen == [following]
    released.set()


def test_a_handler_that_blocks_the_event_loop_ends_the_run(
    api: StandIn, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("devart._worker.handler._MAX_STANDSTILL_SECONDS", 0.1)
    token, _ = api.offer(), api.offer()
    released = threading.Event()

    async def handle(_: Task) -> None:
        api.lost.add(token)
        released.wait(60)

    with pytest.raises(RuntimeError, match="blocks the event loop"):
        client.run(handle, heartbeat_seconds=0.1, abandon_seconds=0.1)
    assert len(api.asked("claim")) == 1
    released.set()
