"""The version of this package."""

from devart._core.version import VERSION

__all__ = ["VERSION"]
