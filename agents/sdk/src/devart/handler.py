"""The type of a task handler."""

from devart._worker.handler import Handler

__all__ = ["Handler"]
