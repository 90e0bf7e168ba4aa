"""Guards a handler's protocols (exits.py), which a loop such as uvloop calls without a callback."""

from __future__ import annotations

import asyncio
import inspect
from collections import deque
from contextlib import suppress
from typing import Any

from devart.exits import Exited, Guarded

_OF_A_PROTOCOL = frozenset(
    name
    for kind in (
        asyncio.Protocol,
        asyncio.BufferedProtocol,
        asyncio.DatagramProtocol,
        asyncio.SubprocessProtocol,
    )
    for name in dir(kind)
    if not name.startswith("_")
)
# After one step of a handler; with more connections the others have their turn after later steps.
_MAX_LOOKS = 8


class GuardedFactory(Guarded):
    """Stands for a factory of protocols."""

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        """Make a protocol whose methods are guarded."""
        protocol = super().__call__(*given, **named)
        _guard(protocol, self.exited)
        return protocol


class _GuardedConnectionMade(Guarded):
    def __call__(self, /, *given: Any, **named: Any) -> Any:
        if not isinstance(transports := self.exited.after_each_call, _Transports):
            self.exited.after_each_call = transports = _Transports(self.exited)
        transports.open.extendleft(given[:1])
        return super().__call__(*given, **named)


class _Transports:
    """Those of one handler. Nothing tells when one is given another protocol, so this looks."""

    def __init__(self, exited: Exited) -> None:
        self._exited = exited
        self.open: deque[Any] = deque()

    def __call__(self) -> None:
        for _ in range(min(len(self.open), _MAX_LOOKS)):
            if self._look_at(transport := self.open.popleft()):
                self.open.append(transport)

    def _look_at(self, transport: Any) -> bool:
        """Guard the transport's protocol, and return whether to look again."""
        with suppress(Exception):  # the transport is over
            if not _is_guarded(protocol := transport.get_protocol()):
                _guard(protocol, self._exited)
                if not _is_guarded(protocol):  # it is the loop's own, for TLS
                    return False
                transport.set_protocol(protocol)  # it has kept some of the methods
            return not transport.is_closing()
        return False


def _is_guarded(protocol: object) -> bool:
    return isinstance(getattr(protocol, "connection_lost", None), Guarded)


def _guard(protocol: object, exited: Exited) -> None:
    names = [name for name in _OF_A_PROTOCOL if hasattr(protocol, name)]
    if hasattr(protocol, "__dict__"):
        vars(protocol).update(
            {name: _guarded(name, _unpinned(protocol, name), exited) for name in names}
        )
    else:
        methods = {name: _guarded(name, getattr(protocol, name), exited) for name in names}
        _put_in_a_class_of_its_own(protocol, methods)


def _guarded(name: str, method: object, exited: Exited) -> Any:
    return (_GuardedConnectionMade if name == "connection_made" else Guarded).of(method, exited)


def _unpinned(protocol: object, name: str) -> object:
    """Return the method so that it is looked up at each call: a protocol may change its class."""
    method = getattr(protocol, name)
    if not (inspect.ismethod(method) and method.__func__ is getattr(type(protocol), name, None)):
        return method  # it is the protocol's own
    return lambda *given, **named: getattr(type(protocol), name)(protocol, *given, **named)


def _put_in_a_class_of_its_own(protocol: object, methods: dict[str, Any]) -> None:
    """Give methods to an object with slots."""
    kind, members = type(protocol), {}
    for name, method in methods.items():
        if inspect.ismemberdescriptor(inherited := getattr(kind, name, None)):
            inherited.__set__(protocol, method)
        elif inherited is not method:
            members[name] = staticmethod(method)
    if members:
        with suppress(TypeError):  # a compiled class has no instances of other classes
            own = type(kind.__name__, (kind,), {"__slots__": (), **members})
            object.__setattr__(protocol, "__class__", own)
