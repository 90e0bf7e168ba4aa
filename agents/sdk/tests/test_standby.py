"""The process that stands by for an agent's second signal."""

from __future__ import annotations

import os
import signal
import socket
from collections.abc import Callable
from pathlib import Path

import pytest
from admin import Admin, Agent
from agent_process import AgentProcess
from stand_in import StandIn

from devart import standby_process


@pytest.mark.parametrize("kind", ["interpreter", "interpreter_async", "crowded", "timer"])
def test_a_second_signal_ends_the_process_while_its_interpreter_is_kept(
    admin: Admin, agent: Agent, kind: str
) -> None:
    task_id = admin.create_task(agent)
    process = AgentProcess(admin.api_url, agent.api_key, kind)
    try:
        process.wait_for_line("working")

        process.send_twice()

        assert process.exit_status() == -signal.SIGKILL
    finally:
        process.end()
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
