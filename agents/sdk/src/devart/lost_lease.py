"""The event that reports a lost lease."""

from devart._core.lost_lease import LostLease

__all__ = ["LostLease"]
