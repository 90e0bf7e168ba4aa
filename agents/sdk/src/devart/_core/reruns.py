"""Code that a framework pauses with an exception, and runs again from its top in the same attempt.

Its calls, steps and waits are then the earlier ones, and must not get new numbers.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from contextvars import ContextVar
from typing import NamedTuple, Protocol

from devart._core.attempt import Work


class Effect(NamedTuple):
    """A `once` tool, and the values of its `identified_by`."""

    tool: str
    identity: tuple[str, ...]


class Reruns(Protocol):
    """A framework's side of this."""

    def recall[T](self, key: Hashable, make: Callable[[], T], effect: Effect | None = None) -> T:
        """Return what the calling code got here in its earlier run, or else make it.

        Raises:
            StepRefused: it is new, and the code has not repeated an earlier call with its `effect`.
        """

    def pauses(self, error: BaseException, work: Work) -> bool:
        """Return whether an error that leaves a tool or step only pauses it, and note that."""

    def note_effect(self) -> None:
        """Note that the calling code has done what must not happen twice."""


reruns: ContextVar[Reruns | None] = ContextVar("devart_reruns", default=None)


def recall[T](key: Hashable, make: Callable[[], T], effect: Effect | None = None) -> T:
    """`Reruns.recall`, for code that may not be in such a framework."""
    current = reruns.get()
    return make() if current is None else current.recall(key, make, effect)


def pauses(error: BaseException, work: Work) -> bool:
    """`Reruns.pauses`, for code that may not be in such a framework."""
    current = reruns.get()
    return current is not None and current.pauses(error, work)


def note_effect() -> None:
    """`Reruns.note_effect`, for code that may not be in such a framework."""
    if current := reruns.get():
        current.note_effect()
