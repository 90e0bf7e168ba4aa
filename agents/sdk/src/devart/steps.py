"""The steps of a running task."""

from devart._steps.steps import Step

__all__ = ["Step"]
