"""Finding the checkpoint at which every attempt starts a graph."""

from __future__ import annotations

from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import BaseCheckpointSaver, empty_checkpoint

from devart._core.errors import StepRefused
from devart._core.models import Task
from devart.client import Client


def rewind(
    client: Client, task: Task[Any], saver: BaseCheckpointSaver[Any], config: RunnableConfig
) -> tuple[str, dict[str, str]]:
    """Return the id of the checkpoint before this task's input, and metadata for new checkpoints.

    Nothing is deleted: each attempt is a branch of the thread, and the last one is its latest.
    """
    thread = {**config["configurable"], "checkpoint_ns": ""}
    name, chosen = thread["thread_id"], thread.pop("checkpoint_id", None)
    latest = saver.get_tuple({"configurable": thread})
    written: dict[str, Any] = dict(latest.metadata) if latest else {}
    if written.get("devart_task") == task.id and "devart_origin" not in written:
        raise StepRefused(
            f"this task began thread {name} with run_or_resume, so it cannot be rewound: retry it "
            "with an agent that still has that recipe"
        )
    empty = empty_checkpoint()
    head = (latest.checkpoint if latest else empty)["id"]
    found: dict[str, Any] = {"checkpoint": head, "is_new": latest is None, "task": task.id}
    start = client.step(f"start of thread {name}", effect="pure", numbered=True)(lambda: found)
    # A fork replays the step, so it shares its original's origin.
    marks = {"devart_origin": start["task"], "devart_attempt": f"{task.id} {task.attempt}"}
    if written.get("devart_attempt") == marks["devart_attempt"]:
        return chosen or head, marks
    at = {**thread, "checkpoint_id": chosen or start["checkpoint"]}
    is_missing = saver.get_tuple({"configurable": at}) is None
    if is_missing and (chosen or not start["is_new"]):
        raise StepRefused(
            f"thread {name} no longer has the checkpoint at which this task began: use a "
            "checkpointer that all agents share, and that keeps earlier checkpoints"
        )
    writer = written.get("devart_origin") or written.get("devart_task")
    if head != start["checkpoint"] and writer not in (None, start["task"]):
        raise StepRefused(
            f"task {writer} has continued thread {name}, and rewinding would "
            "drop its work: create a new task, and run one task at a time for each thread"
        )
    if is_missing:
        empty["id"] = start["checkpoint"]
        saver.put({"configurable": thread}, empty, {"source": "update", "step": -2}, {})
    return at["checkpoint_id"], marks
