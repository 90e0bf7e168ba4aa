"""A parent gets every child's result, however many and large they are."""

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest
from admin import Admin, Agent

from devart import AgentSDK, Client, Task
from devart.testing import Recording, RecordMismatch, offline_environment


@pytest.mark.parametrize("size", [10, 100_000])
def test_a_parent_gets_every_result(
    admin: Admin, agent: Agent, client: Client, tmp_path: Path, size: int
) -> None:
    parent, titles = admin.create_task(agent), list("abcdefghijklmno")

    def result_of(title: str) -> str | None:
        return None if title == "n" else title * size

    def handle(task: Task) -> object:
        if task.id != parent:
            return result_of(task.title)
        for title in titles:
            client.create_task(title, parent=task, required_capabilities=[agent.capability])
        return [it.title for it in client.wait_for_children() if it.result == result_of(it.title)]

    client.run(handle, max_tasks=17)
    assert admin.task(parent)["result"] == titles

    # A record has only what fits into the wait's outcome.
    (tmp_path / "task.json").write_bytes(admin.record(parent))
    recording = Recording(tmp_path / "task.json")
    with mock.patch.dict(os.environ, offline_environment()), AgentSDK.from_env() as offline:
        if size == 10:
            assert recording.run(lambda _: len(offline.wait_for_children())) == len(titles)
        else:
            with pytest.raises(RecordMismatch, match="results of all child tasks"):
                recording.run(lambda _: offline.wait_for_children())
