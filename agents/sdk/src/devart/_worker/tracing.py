"""The trace a task belongs to: handlers run in a span below it where OpenTelemetry is installed."""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext

from devart._core.arguments import fits_a_header
from devart._core.models import Task

try:
    from devart._worker import otel as _otel
except ImportError:  # It is an extra. Other packages create the namespace without the API.
    _otel = None  # type: ignore[assignment]


def span(task: Task) -> AbstractContextManager[object]:
    """Return the span in which a handler works on the task.

    Without OpenTelemetry, nothing in particular.
    """
    return nullcontext() if _otel is None else _otel.span(task)


def traceparent_for_child(parent: Task | None) -> str | None:
    """Return the trace context to pass to a new task: the current span's, else the parent's.

    One that cannot be sent is left out: it came with the parent, and no handler could mend it.
    """
    current = None if _otel is None else _otel.current_traceparent()
    found = current or (parent.traceparent if parent else None)
    return found if fits_a_header(found) else None
