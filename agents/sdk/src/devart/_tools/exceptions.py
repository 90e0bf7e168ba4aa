"""Recording a tool's exception and raising it again.

Frameworks show the model an exception's text, its repr or its class name, and catch it by class.
"""

from __future__ import annotations

import contextlib
import json
import sys
from typing import Any

from devart._core.errors import ToolError
from devart._core.text import storable, text_of
from devart._tools import error_attributes

_MAX_CHARACTERS = 10_000
# How the API describes a policy's denial or rejection that must be raised.
_REJECTION_CLASSES = [["devart", "ToolRejected"]]


def record(error: Exception, home: str) -> tuple[str, str]:
    """Return an exception's text, and a description of it as JSON."""
    text = storable(text_of(error))[:_MAX_CHARACTERS]
    description: dict[str, Any] = {
        "classes": [[cls.__module__, cls.__name__] for cls in type(error).__mro__[:-2]],
        "repr": repr(error)[:_MAX_CHARACTERS],
        "args": [text],
        "attributes": error_attributes.write(error, home),
    }
    with contextlib.suppress(TypeError, ValueError):
        args = error.__reduce__()[1]
        if len(json.dumps(args, allow_nan=False)) <= _MAX_CHARACTERS:
            description["args"] = args
    return text, json.dumps(description)


def is_rejection(described: str | None) -> bool:
    """Return whether a replayed error is a call that a policy stopped, and not the tool's own."""
    description = json.loads(described or "null")
    return isinstance(description, dict) and description.get("classes") == _REJECTION_CLASSES


def rebuild(text: str, described: str | None, home: str) -> Exception:
    """Return an exception like the recorded one. This never imports a module."""
    description = json.loads(described or "null")
    if not (isinstance(description, dict) and "classes" in description):
        return ToolError(text)
    name, shown = description["classes"][0][1], description["repr"]
    values, missing = error_attributes.read(description.get("attributes", {}), home)
    for module, class_name in description["classes"]:
        cls = getattr(sys.modules.get(module), class_name, None)
        if not (isinstance(cls, type) and issubclass(cls, Exception)):
            continue
        with contextlib.suppress(Exception):
            error = error_attributes.restore(cls(*description["args"]), values)
            if not missing and (cls.__name__, str(error), repr(error)) == (name, text, shown):
                return error
        with contextlib.suppress(Exception):  # Some classes cannot be subclassed.
            members = {
                **missing,
                "__init__": Exception.__init__,
                "__str__": lambda _: text,
                "__repr__": lambda _: shown,
            }
            return error_attributes.restore(type(name, (cls,), members)(text), values)
    return ToolError(text)
