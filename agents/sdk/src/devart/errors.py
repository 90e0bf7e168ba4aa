"""Exceptions that the SDK raises, and those that a handler raises to end its task."""

from devart._core.errors import (
    BudgetRefused,
    Conflict,
    DevartError,
    Forbidden,
    InvalidArgument,
    LeaseLost,
    NoEffect,
    NoResult,
    NotFound,
    ServerError,
    StepRefused,
    TaskDeclined,
    TaskFailed,
    TaskStopped,
    TaskWaits,
    ToolError,
    ToolRejected,
    TooMany,
    Unauthorized,
    Unavailable,
)

__all__ = [
    "BudgetRefused",
    "Conflict",
    "DevartError",
    "Forbidden",
    "InvalidArgument",
    "LeaseLost",
    "NoEffect",
    "NoResult",
    "NotFound",
    "ServerError",
    "StepRefused",
    "TaskDeclined",
    "TaskFailed",
    "TaskStopped",
    "TaskWaits",
    "TooMany",
    "ToolError",
    "ToolRejected",
    "Unauthorized",
    "Unavailable",
]

# Tracebacks, which tasks store as their errors, show the public path.
for _name in __all__:
    globals()[_name].__module__ = __name__
