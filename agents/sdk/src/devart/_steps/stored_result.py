"""How a step's result is stored, so that every attempt gets the types that the step returned.

| result | stored |
|---|---|
| what JSON can express | itself. A float is written `9.5e0`, so `9.5` is a `Decimal` |
| other data, such as a tuple | `{"value": JSON form, "devart:types": text of its typed form}` |
| an object that cannot be rebuilt | its JSON form |

Only a replay and an export get the text that was stored. All other readers see `9.5`.
"""

from __future__ import annotations

import contextlib
import json
from typing import Any

from devart._core import exact_json
from devart._core.agent_api import StepApi
from devart._core.errors import StepRefused
from devart._core.floats import with_tags, without_tags
from devart._core.text import text_of

# Of the megabyte that the API takes, a little is for what is around the result.
_MAX_BYTES = 1024 * 1024 - 16 * 1024
# Wraps the stored result of a plain function that returned an awaitable. A replay does not call
# the function, so only this tells it to return an awaitable too.
_AWAITED = "devart:awaited"
_TYPES = "devart:types"


def write(api: StepApi, key: str, result: object, *, as_json: bool, is_awaited: bool) -> Any:
    """Return what is stored of a result, or raise `StepRefused`. `as_json` leaves out its types."""
    name = f"the result of step {key!r}"
    try:
        forms = _forms(api, name, result, as_json=as_json)
    except Exception as error:  # of the hook, or of the result itself
        raise StepRefused(f"{name} cannot be saved: {text_of(error)}") from error
    for form in forms:
        stored = with_tags({_AWAITED: form} if is_awaited else form)
        if (size := len(exact_json.encode(stored))) <= _MAX_BYTES:
            return stored
    raise StepRefused(
        f"{name} is {size} bytes, over the limit of 1 MiB: store it elsewhere and save a reference"
    )


def read(api: StepApi, key: str, stored: Any, *, as_json: bool = False) -> Any:
    """Return a new copy of a stored result, or raise `StepRefused`."""
    form = without_tags(stored[_AWAITED] if is_awaited(stored) else stored)
    if not (isinstance(form, dict) and _TYPES in form):
        return form
    if as_json and "value" in form:
        return form["value"]
    try:
        result = api._from_typed_form(json.loads(form[_TYPES]))
        return api.json_form(result, escape=True, any_keys=True) if as_json else result
    except Exception as error:
        raise StepRefused(
            f"step {key!r} cannot be replayed: {text_of(error)}. Import that class before the "
            "step, or pass read= to convert the stored JSON"
        ) from error


def is_awaited(stored: Any) -> bool:
    """Return whether the step's function returned an awaitable."""
    return isinstance(stored, dict) and stored.keys() == {_AWAITED}


def _forms(api: StepApi, name: str, result: object, *, as_json: bool) -> list[Any]:
    """Return the ways to store a result, the most readable first."""
    looks_wrapped = isinstance(result, dict) and (_TYPES in result or _AWAITED in result)
    needs_types = looks_wrapped or not (as_json or api._is_plain(result))
    if not needs_types or (typed := api._typed_form(result)) is None:
        return [api.json_form(result, name, escape=True, any_keys=as_json)]
    # As text, because the API limits the depth of JSON, and this form is twice as deep.
    text = json.dumps(typed, ensure_ascii=False, separators=(",", ":"))
    types = {_TYPES: text.encode(errors="backslashreplace").decode()}
    with contextlib.suppress(TypeError, ValueError):  # Bytes, for example, have no JSON form.
        return [{"value": api.json_form(result, name, escape=True, any_keys=True), **types}, types]
    return [types]
