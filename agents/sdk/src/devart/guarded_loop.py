"""Tells what a loop is given for a handler from what is the program's, and guards it (exits.py).

All that a loop calls was given to one of its methods: a callback, which each step of an asyncio
task is too, or a protocol. So those methods are wrapped.
"""

from __future__ import annotations

import asyncio
import inspect
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import Context
from typing import Any

from devart.exits import Exited, Guarded, calling, exited_of_context
from devart.guarded_protocols import GuardedFactory

# The methods of a loop that take a callback, and its place among their arguments.
_TAKE_A_CALLBACK = {
    "call_soon": 0,
    "call_soon_threadsafe": 0,
    "call_later": 1,
    "call_at": 1,
    "add_reader": 1,
    "add_writer": 1,
    "add_signal_handler": 1,
    # By these the transports of Python's own loop call any protocol, however they got it.
    "_add_reader": 1,
    "_add_writer": 1,
}
# Methods that take a factory of protocols. Python's loop may hear of the end of a child from a
# thread, which has no handler's context, so for these `_add_reader` does not do.
_START_A_CHILD = ("subprocess_exec", "subprocess_shell")
_CONNECT = (
    "create_connection",
    "create_server",
    "create_unix_connection",
    "create_unix_server",
    "create_datagram_endpoint",
    "connect_accepted_socket",
    "connect_read_pipe",
    "connect_write_pipe",
)

_Method = Callable[..., Any]


class _OfThreads(Exited):
    """For what comes from threads that know no task. Any handler may have started them."""

    what = "what another thread sent to the event loop, which goes on while tasks are consumed,"
    consumers = 0

    def answers_for(self, end: BaseException) -> bool:
        return self.consumers > 0 and super().answers_for(end)


def contain_exits(loop: asyncio.AbstractEventLoop) -> None:
    """Wrap the loop's methods. It is never undone: what a handler starts may outlive the work."""
    if hasattr(loop, "_devart_guard"):
        return
    vars(loop)["_devart_guard"] = guard = _LoopGuard(loop)
    for name, place in _TAKE_A_CALLBACK.items():
        if hasattr(loop, name):
            setattr(loop, name, guard.guarding(Guarded, "callback", place, getattr(loop, name)))
    for name in _START_A_CHILD if hasattr(loop, "_add_reader") else _START_A_CHILD + _CONNECT:
        method = getattr(loop, name)
        setattr(loop, name, guard.guarding(GuardedFactory, "protocol_factory", 0, method))
    vars(loop)["create_task"] = guard.starting_tasks(loop.create_task)
    vars(loop)["create_future"] = guard.making_futures(loop.create_future)


@contextmanager
def containing_exits_of_threads(loop: asyncio.AbstractEventLoop) -> Iterator[None]:
    """For the length of a block, only log the exits that threads other than the main one send."""
    of_threads = vars(loop)["_devart_guard"].of_threads
    of_threads.consumers += 1
    try:
        yield
    finally:
        of_threads.consumers -= 1


class _LoopGuard:
    """Makes the methods that stand for those of one loop."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self.of_threads = _OfThreads()

    def guarding(self, guard: type[Guarded], keyword: str, place: int, method: _Method) -> _Method:
        """Return the method so that it guards one argument, where that is to run for a handler."""

        def call(*given: Any, **named: Any) -> object:
            by_place = len(given) > place
            callback = given[place] if by_place else named.get(keyword)
            exited = self._of_the_callback(callback, given[-1:], named.get("context"))
            # What is no callback is left for the loop to refuse.
            if exited is None or isinstance(callback, guard) or not callable(callback):
                return method(*given, **named)
            guarded = guard.of(callback, exited)
            if by_place:
                return method(*given[:place], guarded, *given[place + 1 :], **named)
            return method(*given, **{**named, keyword: guarded})

        return call

    def starting_tasks(self, create_task: _Method) -> _Method:
        """Return the method so that it knows eager tasks, which take a step without the loop."""

        def call(*given: Any, **named: Any) -> object:
            if (exited := self._of_the_caller()) is None:
                return create_task(*given, **named)
            with ExitStack() as marked:
                if (context := named.get("context")) is not None:
                    with suppress(RuntimeError):  # it is in use, so nothing starts in it now
                        token = context.run(exited_of_context.set, exited)
                        marked.callback(context.run, exited_of_context.reset, token)
                task = create_task(*given, **named)
            _note(task, exited)
            return task

        return call

    def making_futures(self, create_future: _Method) -> _Method:
        """Return the method so that it knows an eager task that was built by hand and will wait."""

        def call() -> object:
            self._note_the_running_task()
            return create_future()

        return call

    def _of_the_caller(self) -> Exited | None:
        """Return that of the handler for which the code runs now."""
        self._note_the_running_task()
        return calling.exited or exited_of_context.get(None) or self._of_the_thread()

    def _note_the_running_task(self) -> None:
        if calling.exited is not None and exited_of_context.get(None) is None:
            _note(asyncio.current_task(self._loop), calling.exited)

    def _of_the_thread(self) -> Exited | None:
        if asyncio._get_running_loop() is self._loop or not self.of_threads.consumers:
            return None
        thread = threading.current_thread()
        # In the second asyncio waits for a child, and a handler's protocol for that is guarded.
        is_the_programs = thread is threading.main_thread() or "waitpid-" in thread.name
        return None if is_the_programs else self.of_threads

    def _of_the_callback(
        self, callback: object, last_argument: tuple[object, ...], context: Context | None
    ) -> Exited | None:
        """Return that of the handler for which a callback is to run.

        An asyncio task is the handler's that starts it, whatever context it is given. A done
        callback is the one's that has added it, not the one's that ends the future.
        """
        if context is None:
            return self._of_the_caller()
        exited = context.get(exited_of_context)
        if isinstance(task := getattr(callback, "__self__", None), asyncio.Task):
            if _is_new(task):
                _note(task, self._of_the_caller())
            self._note_the_running_task()
            return getattr(task, "_devart_exited", None) or exited
        if any(map(asyncio.isfuture, last_argument)):
            return exited
        return exited or self._of_the_caller()


def _note(task: object, exited: Exited | None) -> None:
    """Note whose a task is on the task, since others may share its context."""
    if isinstance(task, asyncio.Task):
        task._devart_exited = exited  # type: ignore[attr-defined]


def _is_new(task: asyncio.Task[Any]) -> bool:
    work = task.get_coro()
    return inspect.iscoroutine(work) and inspect.getcoroutinestate(work) == inspect.CORO_CREATED
