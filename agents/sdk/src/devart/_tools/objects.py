"""Telling data, which a replay can restore, from clients, locks and other library objects."""

from __future__ import annotations

import dataclasses
import functools
import sys
from types import MemberDescriptorType, SimpleNamespace
from typing import Any

FRAMEWORKS = frozenset(
    {"agents", "crewai", "langchain", "langchain_core", "langgraph", "pydantic_ai", "smolagents"}
)


def package_of(definition: object) -> str:
    """Return the top-level package of a class or a function."""
    return str(getattr(definition, "__module__", "")).partition(".")[0]


def is_own(cls: type, home: str) -> bool:
    """Return whether the application defines a class. `home` is the package of the tool."""
    package = package_of(cls)
    if package == "devart" or package in sys.stdlib_module_names:
        return False
    path = str(getattr(sys.modules.get(package), "__file__", ""))
    return package == home or not ("site-packages" in path or "dist-packages" in path)


def is_record(cls: type, home: str) -> bool:
    """Return whether the instances of a class consist of their attributes alone."""
    if hasattr(cls, "__del__") or cls is object:
        return False
    if cls is SimpleNamespace or dataclasses.is_dataclass(cls) or hasattr(cls, "model_construct"):
        return True
    return (package_of(cls), cls.__name__) == ("langgraph", "Send") or all(
        is_own(base, home) or package_of(base) in ("abc", "typing") for base in cls.__mro__[:-1]
    )


def attributes(value: object) -> dict[str, Any]:
    """Return an object's attributes, without those that it computes again when it needs them."""
    found = dict(getattr(value, "__dict__", {}))
    for cls in type(value).__mro__[:-1]:
        for name, member in list(vars(cls).items()):
            if type(member) is functools.cached_property:
                found.pop(name, None)
            elif type(member) is MemberDescriptorType and hasattr(value, name):
                found[name] = getattr(value, name)
    return {name: it for name, it in found.items() if name not in ("__dict__", "__orig_class__")}
