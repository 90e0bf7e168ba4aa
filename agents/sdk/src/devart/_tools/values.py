"""A tool's arguments and results as JSON text."""

from __future__ import annotations

import contextlib
import functools
import inspect
import json
import re
import typing
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any

from devart._transport.calls import Calls

_MAX_BYTES = 1024 * 1024
# What frameworks pass to a tool beside the model's arguments, by package and class.
_CONTEXT_CLASSES = {
    ("agents", "RunContextWrapper"),
    ("pydantic_ai", "RunContext"),
    ("langgraph", "ToolRuntime"),
    ("langgraph", "Runtime"),
    ("langchain_core", "BaseRunManager"),
    ("langchain_core", "BaseCallbackManager"),
}
# LangChain marks plain values by their annotation.
_CONTEXT_ANNOTATION = re.compile(r"\b(RunnableConfig|Injected(State|Store|ToolArg|ToolCallId))\b")


class Values:
    """Converts the arguments and results of one function."""

    def __init__(self, client: Calls, function: Callable[..., Any]) -> None:
        self._client = client
        self._function = function
        self._signature = inspect.signature(function)

    def by_name(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> dict[str, Any]:
        """Return a call's arguments, including defaults."""
        bound = self._signature.bind(*args, **kwargs)
        bound.apply_defaults()
        named: dict[str, Any] = {}
        for name, value in bound.arguments.items():
            is_rest = self._signature.parameters[name].kind is inspect.Parameter.VAR_KEYWORD
            named.update(value if is_rest else {name: value})
        return named

    def arguments(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> str:
        """Return the canonical text of a call's arguments, without a framework's context."""
        named = self.by_name(args, kwargs)
        for name, parameter in self._signature.parameters.items():
            if name in named and _is_context(parameter, named[name]):
                del named[name]
        return self._text(_as_given(named), "arguments", sort_keys=True)

    def write(self, result: object) -> str:
        """Return the text of a result."""
        return self._text(result, "result", sort_keys=False)

    def read(self, text: str) -> Any:
        """Return a result as the annotated type if it fits, and otherwise as plain JSON."""
        if self._result_adapter is not None:
            with contextlib.suppress(TypeError, ValueError):
                result = self._result_adapter.validate_json(text)
                # A base class would drop the fields of a subclass.
                if json.loads(self.write(result)) == json.loads(text):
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

    def _text(self, value: object, name: str, *, sort_keys: bool) -> str:
        try:
            form = self._client.json_form(value, name, escape=True)
        except (TypeError, ValueError) as error:
            try:  # Frameworks accept Pydantic's types, such as URLs and naive datetimes.
                form = json.loads(_adapter(Any).dump_json(value, by_alias=True))
            except (ImportError, ValueError):
                raise error from None
        text = json.dumps(
            form, default=str, ensure_ascii=False, separators=(",", ":"), sort_keys=sort_keys
        )
        if (size := len(text.encode())) > _MAX_BYTES:
            raise ValueError(f"{name} must be at most 1 MiB as JSON, not {size} bytes")
        return text


def _as_given(value: Any) -> Any:
    """Leave out the defaults of Pydantic models, which can differ in each attempt."""
    if isinstance(value, dict):
        return {name: _as_given(member) for name, member in value.items()}
    if isinstance(value, (list, tuple)):
        return [_as_given(item) for item in value]
    if hasattr(type(value), "model_fields_set"):
        return value.model_dump(mode="json", by_alias=True, exclude_unset=True)
    return value


def _adapter(annotation: Any) -> Any:
    from pydantic import TypeAdapter  # noqa: PLC0415 - optional

    return TypeAdapter(annotation)


def _is_context(parameter: inspect.Parameter, value: object) -> bool:
    if parameter.name == "self" or (parameter.name == "cls" and isinstance(value, type)):
        return True
    classes = {(cls.__module__.partition(".")[0], cls.__name__) for cls in type(value).__mro__}
    return bool(classes & _CONTEXT_CLASSES or _CONTEXT_ANNOTATION.search(str(parameter.annotation)))
