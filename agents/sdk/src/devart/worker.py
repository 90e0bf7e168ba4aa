"""The run loop."""

from devart._worker.worker import Worker

__all__ = ["Worker"]
