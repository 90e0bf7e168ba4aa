"""A tool's arguments and results as JSON text."""

from __future__ import annotations

import contextlib
import functools
import inspect
import json
import sys
import typing
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any

from devart._core.json_form import check_key
from devart._core.logs import get_logger
from devart._tools.injected import Injected
from devart._tools.objects import FRAMEWORKS, package_of
from devart._tools.result_types import is_plain, parts_of, typed_form
from devart._tools.signatures import signature_of
from devart._tools.typed_json import Decoder, Encoder, is_scalar
from devart._transport.calls import Calls

_log = get_logger("devart.tools")

_MAX_BYTES = 8 * 1024 * 1024
# The API's result for a model's call that a user confirmed without giving one.
_CONFIRMED = "A user confirmed that this call succeeded."


class Values:
    """Converts the arguments and results of one function."""

    def __init__(self, client: Calls, function: Callable[..., Any]) -> None:
        self._client = client
        self._function = function
        self._signature = signature_of(function)
        self.home = package_of(function)

    def by_name(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> dict[str, Any]:
        """Return a call's arguments, including defaults."""
        bound = self._signature.bind(*args, **kwargs)
        bound.apply_defaults()
        named: dict[str, Any] = {}
        for name, value in bound.arguments.items():
            is_rest = self._signature.parameters[name].kind is inspect.Parameter.VAR_KEYWORD
            named.update(value if is_rest else {name: value})
        return named

    def arguments(
        self, args: tuple[Any, ...], kwargs: Mapping[str, Any]
    ) -> tuple[dict[str, str], Injected]:
        """Return the canonical texts of the model's arguments, and the framework's arguments.

        The texts are `arguments`, which identifies the call, and `full_arguments` if that differs.
        """
        named = self.by_name(args, kwargs)
        bound_to = self._function.__self__ if inspect.ismethod(self._function) else None
        injected = Injected(self._signature, named, bound_to)
        own = {name: it for name, it in named.items() if name not in injected.names}
        given, full = _dumped(own, _as_given), _dumped(own, _with_defaults)
        texts = {"arguments": self._canonical(given)}
        try:
            if full != given and (text := self._canonical(full)) != texts["arguments"]:
                texts["full_arguments"] = text
        except (TypeError, ValueError) as error:
            _log.warning("policies and approvers will not see a call's defaults: %s", error)
        return texts, injected

    def _canonical(self, arguments: object) -> str:
        try:
            form = self._form(arguments, "arguments")
        except (TypeError, ValueError):
            form = self._form(_dumped(arguments, _as_given, Encoder(self.home).encode), "arguments")
        return json_text(form, "arguments", sort_keys=True)

    def write(self, result: object, injected: Injected) -> tuple[str, dict[str, Any]]:
        """Return the text of a result, and what `read` needs beside it.

        For anything but plain data that is `typed`: the typed form, or True if the text is that.
        """
        if (typed := self._typed(result, injected)) is None:
            return self._plain(result), {}
        try:
            return self._plain(result), {"typed": typed}
        except (TypeError, ValueError):
            return json_text(typed, "result"), {"typed": True}

    def read(self, text: str, extra: Mapping[str, Any], injected: Injected) -> Any:
        """Return the result that `write` was given, or for plain data its stored form."""
        if (typed := extra.get("typed")) is None:
            return self.message(_CONFIRMED) if text == f'"{_CONFIRMED}"' else self._read_plain(text)
        form = json.loads(text) if typed is True else typed
        return Decoder(self.home, injected.resolve).decode(form)

    def message(self, message: str) -> object:
        """Return a message for the model, as a pair if LangChain expects content and artifact."""
        returns = str(self._signature.return_annotation).removeprefix("typing.").lower()
        pair = (message, None)
        return pair if returns.startswith("tuple[") and _is_content_and_artifact(pair) else message

    def _typed(self, result: object, injected: Injected) -> Any:
        """Return the typed form of a result, or None if its JSON form is what is stored."""
        if is_plain(result):
            return None
        parts = list(parts_of(result, self.home))
        if _is_content_and_artifact(result) or any(map(_needs_types, parts)):
            convert = functools.partial(self._client.json_form, name="result", escape=True)
            return Encoder(self.home, injected.refer, convert).encode(result)
        if self._is_as_annotated(result):
            return None
        keys = [key for it in parts if isinstance(it, Mapping) for key in it]
        other_keys = [key for key in keys if not isinstance(key, str)]
        # A set's order differs between processes, and a model must get the same text in each.
        if not other_keys and any(isinstance(it, (set, frozenset)) for it in parts):
            return None
        if (typed := typed_form(result)) is None and other_keys:
            check_key(other_keys[0], "result")
        return typed

    def _is_as_annotated(self, result: object) -> bool:
        """Return whether the annotation restores a result, which then survives a moved class."""
        with contextlib.suppress(TypeError, ValueError):
            restored = self._read_plain(self._plain(result))
            return bool(restored == result) and repr(restored) == repr(result)
        return False

    def _plain(self, result: object) -> str:
        return json_text(self._form(result, "result"), "result")

    def _read_plain(self, text: str) -> Any:
        """Return a result as the annotated type if it fits, and otherwise as plain JSON."""
        if self._result_adapter is not None:
            with contextlib.suppress(TypeError, ValueError):
                result = self._result_adapter.validate_json(text)
                # A base class would drop the fields of a subclass.
                if json.loads(self._plain(result)) == json.loads(text):
                    return result
        return json.loads(text)

    @functools.cached_property
    def _result_adapter(self) -> Any:
        # Resolved alone, because a parameter's annotation may exist only for type checkers.
        returns = SimpleNamespace(__annotations__={"return": self._signature.return_annotation})
        names = getattr(inspect.unwrap(self._function), "__globals__", {})
        try:
            return _adapter(typing.get_type_hints(returns, names, include_extras=True)["return"])
        except Exception:  # no annotation, no Pydantic, or a type that it does not know
            return None

    def _form(self, value: object, name: str) -> Any:
        try:
            return self._client.json_form(value, name, escape=True, any_keys=True)
        except (TypeError, ValueError) as error:
            try:  # Frameworks accept Pydantic's types, such as URLs and naive datetimes.
                return json.loads(_adapter(Any).dump_json(value, by_alias=True))
            except (ImportError, ValueError):
                raise error from None


def json_text(form: object, name: str, *, sort_keys: bool = False) -> str:
    """Return JSON text, or raise `ValueError` if it is too long to store."""
    text = json.dumps(
        form, default=str, ensure_ascii=False, separators=(",", ":"), sort_keys=sort_keys
    ).encode(errors="backslashreplace")
    if len(text) > _MAX_BYTES:
        raise ValueError(f"{name} must be at most 8 MiB as JSON, not {len(text)} bytes")
    return text.decode()


def _needs_types(part: object) -> bool:
    """Return whether a value is bytes, an image or of one of a framework's own types."""
    if is_scalar(part):
        return isinstance(part, (bytes, bytearray))
    return not {package_of(cls) for cls in type(part).__mro__}.isdisjoint({*FRAMEWORKS, "PIL"})


def _is_content_and_artifact(result: object) -> bool:
    """LangChain's decorator, which says so, is applied after ours and cannot be seen from here."""
    return isinstance(result, tuple) and len(result) == 2 and "langchain_core" in sys.modules


def _dumped(
    value: Any, dump: Callable[[Any], Any], write_bytes: Callable[[Any], Any] = lambda it: it
) -> Any:
    """Replace each Pydantic model in a value with its `dump`."""
    if isinstance(value, dict):
        return {name: _dumped(member, dump, write_bytes) for name, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [_dumped(item, dump, write_bytes) for item in value]
    if isinstance(value, (bytes, bytearray)):
        return write_bytes(value)
    return dump(value) if hasattr(type(value), "model_fields_set") else value


def _as_given(model: Any) -> Any:
    """Leave out the defaults, which can differ in each attempt."""
    return model.model_dump(mode="json", by_alias=True, exclude_unset=True)


def _with_defaults(model: Any) -> Any:
    """Include the defaults, except in a field where one has no JSON form."""
    with contextlib.suppress(TypeError, ValueError):
        return model.model_dump(mode="json", by_alias=True)
    form = _as_given(model)
    for name in type(model).model_fields:
        with contextlib.suppress(TypeError, ValueError):
            form = {**form, **model.model_dump(mode="json", by_alias=True, include={name})}
    return form


def _adapter(annotation: Any) -> Any:
    from pydantic import TypeAdapter  # noqa: PLC0415 - optional

    return TypeAdapter(annotation)
