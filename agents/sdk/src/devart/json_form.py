"""Conversion of results and payloads to JSON."""

from devart._core.json_form import Hook, json_form

__all__ = ["Hook", "json_form"]
