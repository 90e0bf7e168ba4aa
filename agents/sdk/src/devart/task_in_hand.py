"""The task that the current handler runs."""

from devart._core.task_in_hand import NO_TASK, NoTask, in_hand, task_in_hand

__all__ = ["NO_TASK", "NoTask", "in_hand", "task_in_hand"]
