"""Agents as processes that get signals."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

import pytest
from admin import Admin, Agent
from broker import Broker
from exiting_agent import PLACES
from loops import RUNS
from meddling_agent import WAYS
from stand_in import StandIn

from devart import standby_process


class AgentProcess:
    """An agent whose tasks take as many seconds as their payload says."""

    def __init__(self, *arguments: str, program: str = "slow_agent.py") -> None:
        command = [sys.executable, str(Path(__file__).with_name(program)), *arguments]
        self._process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def wait_for_line(self, expected: str) -> None:
        assert self._process.stdout is not None
        assert self._process.stdout.readline().strip() == expected

    def send(self, number: signal.Signals) -> None:
        self._process.send_signal(number)

    def send_twice(self) -> None:
        """Send two signals. Two of one kind might become one."""
        self.send(signal.SIGINT)
        self.send(signal.SIGTERM)

    def standby(self) -> int:
        """Return the id of the process that stands by for it."""
        mark = f"standby_process.py\0{self._process.pid}\0".encode()
        for command in Path("/proc").glob("[0-9]*/cmdline"):
            with suppress(OSError):  # it has ended
                if mark in command.read_bytes():
                    return int(command.parent.name)
        pytest.fail("nothing stands by")

    def exit_status(self) -> int:
        return self._process.wait(timeout=60)

    def end(self) -> None:
        self._process.kill()
        self._process.wait()
        # Not read to its end: a child of the agent may have it, too.
        if self._process.stdout is not None:
            self._process.stdout.close()


@pytest.fixture
def start_agent(admin: Admin, agent: Agent) -> Iterator[Callable[..., AgentProcess]]:
    started: list[AgentProcess] = []

    def start(kind: str, *more: str) -> AgentProcess:
        started.append(AgentProcess(admin.api_url, agent.api_key, kind, *more))
        return started[-1]

    yield start
    for process in started:
        process.end()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_one_signal_finishes_the_task_in_hand(
    admin: Admin, agent: Agent, start_agent: Callable[..., AgentProcess], number: signal.Signals
) -> None:
    first = admin.create_task(agent, payload={"seconds": 2})
    second = admin.create_task(agent, payload={"seconds": 0})
    process = start_agent("plain")
    process.wait_for_line("working")

    process.send(number)

    process.wait_for_line("stopped after 1")
    assert process.exit_status() == 0
    assert admin.task(first)["status"] == "DONE"
    assert admin.task(second)["status"] == "TODO"


@pytest.mark.parametrize("kind", ["plain", "async", "to_thread", "async_sdk"])
def test_a_second_signal_gives_the_task_back(
    admin: Admin, agent: Agent, start_agent: Callable[..., AgentProcess], kind: str
) -> None:
    task_id = admin.create_task(agent, payload={"seconds": 60})
    process = start_agent(kind)
    process.wait_for_line("working")

    process.send_twice()

    process.wait_for_line("stopped after 1")
    # Which of the two comes first is the system's choice.
    assert process.exit_status() in ({0} if kind in {"plain", "async"} else {130, 143})
    row = admin.task(task_id)
    assert (row["status"], row["retry_count"], row["last_error"]) == ("TODO", 0, None)


@pytest.mark.parametrize("kind", ["child", "atexit", "stubborn"])
def test_a_second_signal_ends_the_process_whatever_is_in_hand(api: StandIn, kind: str) -> None:
    api.offer(payload={"seconds": 30})
    process = AgentProcess(api.url, "dva_key", kind)
    try:
        process.wait_for_line("working")

        process.send_twice()

        process.wait_for_line("stopped after 1")
        assert process.exit_status() in {130, 143}
        assert len(api.asked("release")) == 1
    finally:
        process.end()


@pytest.mark.parametrize(
    "kind", ["blocking", "deaf", "callback", "beside", "deaf_beside", "deaf_after"]
)
def test_a_second_signal_ends_the_process_while_its_loop_is_blocked(
    api: StandIn, kind: str
) -> None:
    token = api.offer(payload={"seconds": 3600})
    process = AgentProcess(api.url, "dva_key", kind)
    try:
        process.wait_for_line("working")

        process.send_twice()

        assert process.exit_status() in {130, 143}
        assert api.asked("release") == [{"lease_token": token}]
        assert api.asked("report-failure") == []
    finally:
        process.end()


@pytest.mark.parametrize("kind", ["interpreter", "interpreter_async", "crowded", "timer"])
def test_a_second_signal_ends_the_process_while_its_interpreter_is_kept(
    admin: Admin, agent: Agent, start_agent: Callable[..., AgentProcess], kind: str
) -> None:
    task_id = admin.create_task(agent)
    process = start_agent(kind)
    process.wait_for_line("working")

    process.send_twice()

    assert process.exit_status() == -signal.SIGKILL
    row = admin.task(task_id)
    assert (row["status"], row["retry_count"], row["last_error"]) == ("TODO", 0, None)


def _has_ended(process_id: int) -> bool:
    try:
        return "zombie" in Path(f"/proc/{process_id}/status").read_text()
    except OSError:
        return True


def test_the_standby_of_a_killed_agent_ends_and_gives_nothing_back(
    api: StandIn, eventually: Callable[[Callable[[], bool]], None]
) -> None:
    api.offer(payload={"seconds": 3600})
    process = AgentProcess(api.url, "dva_key", "plain")
    try:
        process.wait_for_line("working")
        standby = process.standby()
    finally:
        process.end()
    eventually(lambda: _has_ended(standby))
    assert api.asked("release") == []


@pytest.mark.parametrize(("between", "acts"), [(b"\n", True), (b'\n["count_anew"]\n', False)])
def test_the_standby_counts_the_signals_of_one_run(
    monkeypatch: pytest.MonkeyPatch, between: bytes, acts: bool
) -> None:
    (wakeup, signals), (line, notes) = socket.socketpair(), socket.socketpair()
    monkeypatch.setattr(standby_process, "_WAKEUP", wakeup.fileno())
    monkeypatch.setattr(standby_process, "_LINE", line.fileno())
    with wakeup, signals, line, notes:
        agent, signal_number = standby_process._Agent(os.getpid()), bytes([signal.SIGTERM])
        for way, sent in [
            (signals, signal_number),
            (notes, b'["forget", "a lease"]' + between),
            (signals, signal_number),
        ]:
            way.send(sent)
            agent.follow()
        assert agent.stays_although_told_twice(0) == acts


def test_the_standby_is_no_child_that_a_handler_would_wait_for(api: StandIn) -> None:
    api.offer()
    process = AgentProcess(api.url, "dva_key", "reaping")
    try:
        process.wait_for_line("no children")
    finally:
        process.end()


def test_signals_are_heard_when_the_standby_has_died(
    api: StandIn, eventually: Callable[[Callable[[], bool]], None]
) -> None:
    token = api.offer(payload={"seconds": 3600})
    process = AgentProcess(api.url, "dva_key", "deaf")
    try:
        process.wait_for_line("working")
        os.kill(standby := process.standby(), signal.SIGKILL)
        eventually(lambda: _has_ended(standby))

        process.send_twice()

        assert process.exit_status() in {130, 143}
        assert api.asked("release") == [{"lease_token": token}]
    finally:
        process.end()


@pytest.mark.parametrize("loop_name", [*RUNS, "own"])
@pytest.mark.parametrize("way", WAYS)
def test_a_second_signal_ends_the_process_whatever_a_handler_did_to_signals(
    api: StandIn, loop_name: str, way: str
) -> None:
    token = api.offer(payload={"seconds": 3600})
    process = AgentProcess(api.url, loop_name, way, program="meddling_agent.py")
    try:
        process.wait_for_line("working")

        process.send_twice()

        assert process.exit_status() in ({0} if loop_name == "own" else {130, 143})
        assert api.asked("release") == [{"lease_token": token}]
        assert api.asked("report-failure") == []
    finally:
        process.end()


@pytest.mark.parametrize("loop_name", RUNS)
@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize(("number", "status"), [(signal.SIGINT, -2), (signal.SIGTERM, 7)])
def test_the_exit_of_a_signal_handler_is_the_programs_whatever_code_it_meets(
    api: StandIn, loop_name: str, place: str, number: signal.Signals, status: int
) -> None:
    token = api.offer()
    process = AgentProcess(api.url, loop_name, place, program="exiting_agent.py")
    try:
        process.wait_for_line("working")

        process.send(number)

        assert process.exit_status() == status
        assert {body["lease_token"] for body in api.asked("release")} == {token}
        assert api.asked("report-failure") == []
    finally:
        process.end()


def test_an_idle_agent_stops_soon(
    api: StandIn, eventually: Callable[[Callable[[], bool]], None]
) -> None:
    process = AgentProcess(api.url, "dva_key", "plain")
    try:
        # It listens to signals before it claims.
        eventually(lambda: bool(api.asked("claim")))
        process.send(signal.SIGINT)
        process.wait_for_line("stopped after 0")
        assert process.exit_status() == 0
    finally:
        process.end()


def test_a_second_signal_gives_back_what_came_by_message(
    admin: Admin, agent: Agent, broker: Broker, start_agent: Callable[..., AgentProcess]
) -> None:
    task_id = admin.create_task(agent, payload={"seconds": 60})
    broker.invite(task_id)
    process = start_agent("plain", broker.url)
    process.wait_for_line("working")

    process.send_twice()

    process.wait_for_line("stopped after 1")
    assert process.exit_status() == 0
    row = admin.task(task_id)
    assert (row["status"], row["retry_count"]) == ("TODO", 0)
    assert broker.waiting() == 0


def test_an_agent_that_is_killed_leaves_its_message(
    admin: Admin, agent: Agent, broker: Broker, start_agent: Callable[..., AgentProcess],
    eventually: Callable[[Callable[[], bool]], None],
) -> None:  # fmt: skip
    broker.invite(admin.create_task(agent, payload={"seconds": 60}))
    process = start_agent("plain", broker.url)
    process.wait_for_line("working")
    process.send(signal.SIGKILL)
    eventually(lambda: broker.waiting() == 1)
