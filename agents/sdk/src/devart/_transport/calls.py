"""What the parts of `Client` ask of it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Protocol, TypeVar

from devart._core.models import Task
from devart._core.task_in_hand import NoTask
from devart._transport.transport import Patience

_T = TypeVar("_T")


class Call(Protocol):
    """Calls the API; `Client._call` is of this kind."""

    def __call__(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience | None = None,
        headers: dict[str, str] | None = None,
        *,
        read: Callable[[Any], Any] = ...,
    ) -> Any:
        """Send a request, and return what `read` makes of the answer."""


class Calls:
    """Calls of the API, and threads to wait for them in. A part of `Client`."""

    _patience: Patience
    _volatile: frozenset[str]
    _no_effect_errors: tuple[type[Exception], ...]

    def json_form(
        self,
        value: object,
        name: str = "the value",
        *,
        escape: bool = False,
        any_keys: bool = False,
    ) -> Any:
        """Return what a value is sent as; see `Client.json_form`."""
        raise NotImplementedError

    def _is_plain(self, result: object) -> bool:
        raise NotImplementedError

    def _typed_form(self, result: object) -> Any:
        raise NotImplementedError

    def _from_typed_form(self, form: Any) -> Any:
        raise NotImplementedError

    async def _in_thread(
        self, call: Callable[[], _T], if_cancelled: Callable[[_T], object] | None = None
    ) -> _T:
        raise NotImplementedError

    def _call(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience | None = None,
        headers: dict[str, str] | None = None,
        *,
        read: Callable[[Any], Any] = lambda answer: answer,
    ) -> Any:
        raise NotImplementedError

    def _flush_before(self, path: str, body: object, patience: Patience | None = None) -> None:
        """Send a lease's log lines and chunks before a request under it."""
        raise NotImplementedError

    def _replay_stream(self, task: Task, scope: str) -> None:
        """Put the chunks of a replayed step or tool call into this attempt's stream."""
        raise NotImplementedError

    def _own_id(self, patience: Patience | None = None) -> str:
        """Return the id of the agent that calls."""
        raise NotImplementedError

    def _is_consuming(self) -> bool:
        """Return whether this agent is running handlers."""
        raise NotImplementedError

    def _paid_for(self, task: Task | NoTask | None) -> Task | None:
        """Return the task that something is for, None when it is for none."""
        raise NotImplementedError

    def _check_unnamed(self) -> None:
        """Refuse what names no task although this agent consumes here by another client.

        Not before it is asked for: it may take a request to know whose client that is.
        """
        raise NotImplementedError
