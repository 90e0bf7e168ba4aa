"""Sandboxes and the results of their commands."""

from devart._sandbox.sandbox import CommandResult, Sandbox

__all__ = ["CommandResult", "Sandbox"]
