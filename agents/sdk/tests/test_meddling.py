"""Agents whose handlers meddle with signals."""

from __future__ import annotations

import pytest
from agent_process import AgentProcess
from loops import RUNS
from meddling_agent import WAYS
from stand_in import StandIn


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
