"""A step gives the same value on the first run and on replay, key order included."""

from __future__ import annotations

import pytest
from admin import Admin, Agent

from devart import Client, Task, TaskStopped


@pytest.mark.parametrize("effect", ["idempotent", "once"])
def test_a_replayed_result_keeps_its_key_order_and_number_types(
    admin: Admin, agent: Agent, client: Client, short_pauses: None, effect: str
) -> None:
    outline = {"introduction": {"zz": 1e20, "a": 1.0}, "body": [{"yy": 1, "b": 2}], "end": 1e-7}
    seen: list[str] = []

    def handle(task: Task) -> None:
        seen.append(repr(client.step("outline", effect=effect)(lambda: outline)))
        if task.attempt == 1:
            raise TaskStopped

    admin.create_task(agent)
    client.run(handle, 2)
    first, replayed = seen
    assert first == replayed
    assert first.startswith("{'introduction': {'zz'")
