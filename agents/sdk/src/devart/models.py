"""Tasks and the other values that the API returns."""

from devart._core.models import (
    Charge,
    Child,
    Event,
    HeartbeatAnswer,
    Hold,
    PayloadT,
    Settlement,
    StepPermit,
    Task,
    TaskRecord,
    TaskState,
    Units,
    parse_time,
)

__all__ = [
    "Charge",
    "Child",
    "Event",
    "HeartbeatAnswer",
    "Hold",
    "PayloadT",
    "Settlement",
    "StepPermit",
    "Task",
    "TaskRecord",
    "TaskState",
    "Units",
    "parse_time",
]
