"""Finding a tool's state: its `self`, and the closure and global variables that its code names."""

from __future__ import annotations

import contextlib
import dis
import functools
import inspect
import sys
from collections import Counter, UserDict, deque
from collections.abc import Callable, Iterator
from types import CellType, CodeType, FunctionType, MethodType, ModuleType
from typing import Any, NamedTuple

from devart._tools.objects import package_of
from devart._tools.typed_json import is_scalar

_MAX_FUNCTIONS = 200
_UNBOUND = object()

# A variable's key is one of these and its name, with a number if the name is taken.
GLOBAL, LOCAL = "global:", "local:"


class Binding(UserDict[str, Any]):
    """A variable that code assigns to, as a mapping with one key.

    Attributes:
        holder: the variable's cell, its module's globals, or its class.
        name: its name there.
    """

    def __init__(self, holder: CellType | dict[str, Any] | type, name: str) -> None:
        self.holder = holder
        self.name = name

    @property
    def data(self) -> dict[str, Any]:  # type: ignore[override]
        """The variable's name and value, or nothing while it is unbound."""
        if not isinstance(self.holder, CellType):
            members = self.holder if isinstance(self.holder, dict) else vars(self.holder)
            return {self.name: members[self.name]} if self.name in members else {}
        try:
            return {self.name: self.holder.cell_contents}
        except ValueError:
            return {}

    def __setitem__(self, name: str, value: object) -> None:
        if isinstance(self.holder, dict):
            self.holder[name] = value
        else:
            setattr(self.holder, self._attribute, value)

    def __delitem__(self, name: str) -> None:
        if isinstance(self.holder, dict):
            del self.holder[name]
        else:
            delattr(self.holder, self._attribute)

    @property
    def _attribute(self) -> str:
        return "cell_contents" if isinstance(self.holder, CellType) else self.name


def variables(function: Callable[..., Any], owner: object, home: str) -> dict[str, object]:
    """Return a tool's state by key: each variable's object, or its `Binding` if it is assigned.

    The search follows the application's functions and methods that the code names. `owner` is the
    object whose method the tool is, or None.
    """
    search = _Search(home)
    search.add("self", owner)
    search.pending.append((function, owner))
    while search.pending and len(search.followed) < _MAX_FUNCTIONS:
        with contextlib.suppress(Exception):  # A proxy may raise anything.
            search.follow(*search.pending.popleft())
    return search.found


def name_of(key: str) -> str:
    """Return the name of the variable with a key."""
    return key.partition(":")[2].partition("#")[0]


def is_application(module: str, home: str) -> bool:
    """Return whether a module is the application's. `home` is the package of the tool."""
    package = module.partition(".")[0]
    if package == "devart" or package in sys.stdlib_module_names:
        return False
    path = str(getattr(sys.modules.get(module) or sys.modules.get(package), "__file__", ""))
    is_installed = "site-packages" in path or "dist-packages" in path
    return not is_installed or (package == home and _uses_devart(package))


@functools.cache
def _uses_devart(package: str) -> bool:
    """Tell an installed application from a library whose function is a tool."""
    return any(
        "devart" in (package_of(it if type(it) is type else type(it)), name)
        for module_name, module in sys.modules.copy().items()
        if module_name.partition(".")[0] == package
        for name, it in vars(module).copy().items()
    )


class _Names(NamedTuple):
    globals: tuple[str, ...]
    attributes: tuple[str, ...]
    assigned: frozenset[str]


@functools.lru_cache(maxsize=4096)
def _names(code: CodeType) -> _Names:
    used = [(it.opname, it.argval) for it in _instructions(code)]
    return _Names(
        tuple(dict.fromkeys(name for kind, name in used if kind.endswith("_GLOBAL"))),
        tuple(dict.fromkeys(name for kind, name in used if kind.endswith("_ATTR"))),
        frozenset(name for kind, name in used if kind.startswith(("STORE_", "DELETE_"))),
    )


def _instructions(code: CodeType) -> Iterator[dis.Instruction]:
    named = ("_GLOBAL", "_ATTR", "_DEREF")
    yield from (it for it in dis.get_instructions(code) if it.opname.endswith(named))
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _instructions(constant)


class _Search:
    def __init__(self, home: str) -> None:
        self.found: dict[str, object] = {}
        self.pending: deque[tuple[object, object]] = deque()
        self.followed: dict[int, object] = {}
        self._home = home
        self._taken: set[object] = set()
        self._counts = Counter[str]()

    def add(self, name: str, root: object, scope: str = LOCAL) -> None:
        identity = identity_of(root)
        if identity in self._taken or is_scalar(root):
            return
        if not issubclass(type(root), (type, ModuleType, FunctionType, MethodType)):
            self._taken.add(identity)
            self._counts[key := scope + name] += 1
            self.found[key if self._counts[key] == 1 else f"{key}#{self._counts[key]}"] = root

    def follow(self, function: Any, owner: object) -> None:
        if id(function) in self.followed:
            return
        self.followed[id(function)] = function
        if inspect.ismethod(function):
            self.add("self", function.__self__)
            self.pending.append((function.__func__, function.__self__))
        elif inspect.isbuiltin(function):  # such as `cart.append`
            self.add("self", function.__self__)
        elif isinstance(function, functools.partial):
            for name, value in (*enumerate(function.args), *function.keywords.items()):
                self.add(name if isinstance(name, str) else f"args[{name}]", value)
            self.pending.append((function.func, owner))
        elif inspect.isfunction(function):
            if is_application(function.__globals__.get("__name__", ""), self._home):
                self._read(function, owner)
        elif is_application(type(function).__module__, self._home):
            self.add("self", function)
            self.pending.append((type(function).__call__, function))
        if isinstance(function, (classmethod, staticmethod)):
            self.pending.append((function.__func__, owner))
        elif wrapped := inspect.getattr_static(function, "__wrapped__", None):
            self.pending.append((wrapped, owner))

    def _read(self, function: FunctionType, owner: object) -> None:
        names = _names(function.__code__)
        cells = zip(function.__closure__ or (), function.__code__.co_freevars, strict=True)
        bindings = [Binding(cell, name) for cell, name in cells]
        bindings += [Binding(function.__globals__, name) for name in names.globals]
        for value in [owner, *(self._take(it, it.name, names, None) for it in bindings)]:
            for holder, name in self._namespaces(value):
                members = holder if isinstance(holder, dict) else vars(holder)
                for member in filter(members.__contains__, names.attributes):
                    self._take(Binding(holder, member), f"{name}.{member}", names, value)

    def _take(self, binding: Binding, name: str, names: _Names, owner: object) -> object:
        value = binding.get(binding.name, _UNBOUND)
        if binding.name.startswith("__") and binding.name.endswith("__"):
            return None
        scope = LOCAL if isinstance(binding.holder, CellType) else GLOBAL
        if binding.name in names.assigned:
            self.add(name, binding, scope)
        elif value is not _UNBOUND:
            self.add(name, value, scope)
        if not issubclass(type(value), type) and (callable(value) or type(value) is classmethod):
            self.pending.append((value, owner))
        return value

    def _namespaces(self, value: Any) -> list[tuple[dict[str, Any] | type, str]]:
        """Return the application's module or classes in which a value's attributes may be."""
        if issubclass(type(value), ModuleType):
            is_own = is_application(value.__name__, self._home)
            return [(vars(value), value.__name__)] if is_own else []
        bases = (value if issubclass(type(value), type) else type(value)).__mro__
        return [(it, it.__name__) for it in bases if is_application(it.__module__, self._home)]


def identity_of(root: object) -> tuple[int, str]:
    """Identify an object or a variable, for as long as it lives."""
    return (id(root.holder), root.name) if type(root) is Binding else (id(root), "")
