"""The data in a tool's exception, such as the `stdout` of a `CalledProcessError`."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Mapping
from typing import Any, NoReturn

from devart._core.logs import get_logger
from devart._tools.objects import attributes
from devart._tools.typed_json import Decoder, Encoder

_log = get_logger("devart.tools")

_MAX_CHARACTERS = 2 * 1024 * 1024
# The name of an attribute, a field or a header, in a pair of name and form.
_CREDENTIAL = re.compile(
    r'\[(?:"(?:tuple|list)", )?"[\w-]*'
    r'(?:authorization|cookies?|password|secret|token|(?:api|access|private|secret)[-_]?key)", ',
    re.IGNORECASE,
)


def has_credential(text: str) -> bool:
    """Return whether the JSON text of a pair of name and form has a credential's name in it."""
    return _CREDENTIAL.search(text) is not None


def write(error: Exception, home: str) -> dict[str, list[Any]]:
    """Return each attribute's form in a list, which is empty if it cannot be stored."""
    forms: dict[str, list[Any]] = {}
    room = _MAX_CHARACTERS
    plain: list[object] = []
    with contextlib.suppress(Exception):  # The record has such arguments in any case.
        json.dumps(error.args)
        plain = [error.args, *error.args]
    for name, value in {**attributes(error), "args": error.args}.items():
        # Python adds `obj`, which may be anything that the tool has touched.
        if name.startswith("__") or (name == "obj" and isinstance(error, AttributeError)):
            continue
        forms[name] = []
        with contextlib.suppress(Exception):
            form = Encoder(home).encode(value)
            text = json.dumps([name, form])
            is_argument = any(value is it for it in plain)
            if len(text) <= room and (is_argument or not has_credential(text)):
                forms[name], room = [form], room - len(text)
    return forms


def read(forms: Mapping[str, list[Any]], home: str) -> tuple[dict[str, Any], dict[str, property]]:
    """Return the attributes that can be restored, and a property that raises for each other one."""
    values, missing = {}, {}
    for name, form in forms.items():
        try:
            values[name] = Decoder(home, lambda _: None).decode(form[0])
        except Exception:  # not stored, or its class has changed
            if name != "args":  # Loggers and frameworks read it, so it keeps the error's text.
                missing[name] = _missing(name)
    return values, missing


def restore(error: Exception, values: Mapping[str, Any]) -> Exception:
    """Set an error's attributes, and return it."""
    for name, value in values.items():
        # An `OSError` prints a filename that was set to None.
        if value is not None or getattr(error, name, ...) is not None:
            with contextlib.suppress(AttributeError):  # It is read-only.
                BaseException.__setattr__(error, name, value)
    return error


def _missing(name: str) -> property:
    def refuse(error: Exception) -> NoReturn:
        problem = (
            f"this {type(error).__name__} is replayed, and its attribute {name!r} could not be "
            "stored: catch the error inside the tool, and return the data that you need"
        )
        # `getattr` with a default hides the error. Another class would break libraries that probe.
        _log.warning("%s", problem)
        raise AttributeError(problem)

    return property(refuse)
