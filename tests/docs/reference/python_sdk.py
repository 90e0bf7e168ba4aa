"""The Python SDK reference, from the signatures and docstrings of its public names."""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Iterator
from typing import Any

from pages import call, code, paragraph, table

import devart
import devart.testing


class _Source(str):
    """Text that `inspect` prints without quotes."""

    __slots__ = ()

    def __repr__(self) -> str:
        return str(self)


def public_names() -> list[tuple[str, Any]]:
    """Return the names of `devart`, then those of `devart.testing`, with their values."""
    return [
        (prefix + name, getattr(module, name))
        for prefix, module in (("", devart), ("testing.", devart.testing))
        for name in sorted(module.__all__)
    ]


def summary(value: object) -> str:
    """Return the first paragraph of a docstring."""
    return (inspect.getdoc(value) or "").partition("\n\n")[0]


def _parameter(parameter: inspect.Parameter) -> str:
    if isinstance(parameter.annotation, str):
        parameter = parameter.replace(annotation=_Source(parameter.annotation))
    # The repr of a function or a sentinel contains its address.
    if " at 0x" in repr(parameter.default):
        parameter = parameter.replace(default=_Source("..."))
    return str(parameter)


def _signature(name: str, function: Any) -> str:
    signature = inspect.signature(function)
    arguments: list[str] = []
    for parameter in signature.parameters.values():
        starred = any(argument.startswith("*") for argument in arguments)
        if parameter.kind is parameter.KEYWORD_ONLY and not starred:
            arguments.append("*")
        if parameter.name != "self":
            arguments.append(_parameter(parameter))
    returns = signature.return_annotation
    suffix = f" -> {returns}" if isinstance(returns, str) and returns != "None" else ""
    prefix = "async " if inspect.iscoroutinefunction(function) else ""
    return code("python", call(prefix + name, arguments, suffix))


def _own_members(cls: type) -> list[tuple[str, Any]]:
    """Return the public members that are not described under another class."""
    described = {
        name
        for _, other in public_names()
        if other is not cls and other in cls.__mro__
        for name in dir(other)
    }
    if cls is devart.AsyncAgentSDK:
        described = set(dir(devart.AgentSDK)) - {"start_consuming"}
    described.add("from_json")  # Only the SDK itself parses responses.
    ours = {name for base in cls.__mro__ if "devart" in base.__module__ for name in vars(base)}
    return [(name, getattr(cls, name)) for name in sorted(ours - described) if name[0] != "_"]


def _class(name: str, cls: type) -> Iterator[str]:
    members = _own_members(cls)
    attributes = [[f"`{key}`", summary(it)] for key, it in members if isinstance(it, property)]
    if dataclasses.is_dataclass(cls):
        fields = (field.name for field in dataclasses.fields(cls))
        yield paragraph("Fields: " + ", ".join(f"`{it}`" for it in fields if it[0] != "_") + ".")
    elif issubclass(
        cls, (devart.Client, devart.Devart, devart.AsyncAgentSDK, devart.testing.Rehearsal)
    ):
        yield _signature(name, cls.__init__)
    if attributes:
        yield table(["property", "description"], attributes)
    for key, member in members:
        if inspect.isroutine(member):
            yield f"### {name}.{key}"
            yield _signature(key, member)
            yield paragraph(summary(member))


def blocks() -> Iterator[str]:
    """Describe every public class and function, except exceptions."""
    for name, value in public_names():
        if inspect.isfunction(value):
            yield from (f"## {name}", _signature(name, value), paragraph(summary(value)))
        elif isinstance(value, type) and not issubclass(value, BaseException):
            yield from (f"## {name}", paragraph(summary(value)))
            yield from _class(name, value)
