"""Wrapping a tool's function, which may be async."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from devart._core.errors import StepRefused
from devart._core.task_in_hand import task_in_hand
from devart._tools.signatures import wrapping
from devart._tools.tools import _is_async


def refusal(message: str) -> Exception:
    """Return an error that fails the task, even if the agent hands it to its model."""
    task, error = task_in_hand(), StepRefused(message)
    return task.attempt_state.interrupt(error) if task else error


def around(
    function: Callable[..., Any],
    *,
    before: Callable[[dict[str, Any]], dict[str, Any]] = lambda it: it,
    after: Callable[[Any], Any] = lambda it: it,
    always: Callable[[], None] = lambda: None,
) -> Any:
    """Return a function whose keyword arguments pass through `before`, and its result `after`."""

    def plain(*args: Any, **kwargs: Any) -> Any:
        kwargs = before(kwargs)
        try:
            return after(function(*args, **kwargs))
        finally:
            always()

    async def awaited(*args: Any, **kwargs: Any) -> Any:
        kwargs = before(kwargs)
        try:
            return after(await function(*args, **kwargs))
        finally:
            always()

    return wrapping(function, awaited if _is_async(function) else plain)
