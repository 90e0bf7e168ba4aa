"""The background thread that extends leases."""

from devart._worker.heartbeat import Heartbeat

__all__ = ["Heartbeat"]
