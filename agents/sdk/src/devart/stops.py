"""Stops and pauses that apply to an agent."""

from devart._core.stops import Stop

__all__ = ["Stop"]
