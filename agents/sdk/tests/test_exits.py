"""An exit in anything that a handler leaves on the event loop ends its task, and nothing else."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import gc
import os
import re
import signal
import socket
import sys
import threading
import weakref
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

import pytest
from loops import RUNS
from stand_in import StandIn

from devart import AgentSDK, AsyncAgentSDK, Task

Leave = Callable[..., None]
Way = Callable[[asyncio.AbstractEventLoop, Leave], object]

_PATIENCE_SECONDS = 30
_with_each_loop = pytest.mark.parametrize("loop_name", RUNS)


def _exit(*_: object) -> None:
    sys.exit(3)


def _interrupt(*_: object) -> None:
    raise KeyboardInterrupt


async def _for_ever() -> None:
    await asyncio.Event().wait()


async def _call(leave: Leave) -> None:
    await asyncio.sleep(0)
    leave()


async def _await_a_hand_built_task(_: asyncio.AbstractEventLoop, leave: Leave) -> None:
    await asyncio.Task(_call(leave))


async def _await_a_task_of_another_context(loop: Any, leave: Leave) -> None:
    if sys.version_info < (3, 11):
        await loop.create_task(_call(leave))
    else:
        await loop.create_task(_call(leave), context=contextvars.Context())


async def _from_a_task_of_another_context(loop: Any, leave: Leave) -> None:
    def pass_on() -> None:
        loop.create_task(_call(lambda: loop.call_soon(leave)))

    await _await_a_task_of_another_context(loop, pass_on)


async def _when_done_in_another_context(loop: Any, leave: Leave) -> None:
    future = loop.create_future()
    await _await_a_task_of_another_context(loop, lambda: future.add_done_callback(leave))
    future.set_result(None)


def _in_no_context(start: Way) -> Way:
    """As libraries do that keep the variables of a request out of their own work."""
    return lambda loop, leave: contextvars.Context().run(start, loop, leave)


def _eagerly(begin: Callable[[Any, Leave], Coroutine[Any, Any, None]], *, by_hand: bool) -> Way:
    """An eager task takes its first step without the loop; before Python 3.12 there are none."""

    def start(loop: Any, leave: Leave) -> object:
        later = loop.create_future()
        loop.call_soon(later.set_result, None)
        work, context = begin(later, leave), contextvars.Context()
        if sys.version_info < (3, 12):
            return context.run(loop.create_task, work)
        if by_hand:
            return asyncio.Task(work, loop=loop, context=context, eager_start=True)
        loop.set_task_factory(_eager_task)
        return loop.create_task(work, context=context)

    return start


def _eager_task(loop: Any, work: Any, **named: Any) -> Any:
    return asyncio.Task(work, loop=loop, **{**named, "eager_start": True})


async def _after_a_future(later: asyncio.Future[None], leave: Leave) -> None:
    await later
    leave()


async def _after_an_event(later: asyncio.Future[None], leave: Leave) -> None:
    event = asyncio.Event()
    later.add_done_callback(lambda _: event.set())
    await event.wait()
    leave()


async def _as_a_callback(later: asyncio.Future[None], leave: Leave) -> None:
    later.add_done_callback(leave)


async def _when_done(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    future = loop.create_future()
    future.add_done_callback(leave)
    # What counts is who added the callback, not who ends the future.
    contextvars.Context().run(future.set_result, None)


def _await_a_future(pending: bool) -> Way:
    """As with the future of a process pool, whose error comes without a traceback."""

    async def wait(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
        future = loop.create_future()
        with pytest.raises((SystemExit, KeyboardInterrupt)) as raised:
            leave()
        loop.call_soon(future.set_exception, raised.value.with_traceback(None))
        if not pending:
            await asyncio.wait([future])
        await future

    return wait


async def _from_a_thread(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    await asyncio.to_thread(loop.call_soon_threadsafe, leave)


def _when_ready(what: str) -> Way:
    async def watch(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
        ours, theirs = socket.socketpair()
        with ours, theirs:
            theirs.send(b"!")
            getattr(loop, f"add_{what}")(ours.fileno(), leave)
            try:
                await _for_ever()
            finally:
                getattr(loop, f"remove_{what}")(ours.fileno())

    return watch


def _in_a_protocol_that_is_set_later(method: str) -> Way:
    async def connect(loop: Any, leave: Leave) -> None:
        ours, theirs = socket.socketpair()
        transport, _ = await loop.create_connection(asyncio.Protocol, sock=ours)
        with theirs:
            members = {method: leave, "__slots__": ()}
            transport.set_protocol(type("Leaving", (asyncio.Protocol,), members)())
            theirs.send(b"!")
        with contextlib.closing(transport):
            await _for_ever()

    return connect


def _in_a_protocol(method: str, **members: object) -> Way:
    async def connect(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
        ours, theirs = socket.socketpair()
        with theirs:
            theirs.send(b"!")
        protocol = type("Leaving", (asyncio.Protocol,), {method: leave, **members})
        transport: asyncio.Transport
        transport, _ = await loop.create_connection(protocol_factory=protocol, sock=ours)
        with contextlib.closing(transport):
            await _for_ever()

    return connect


async def _in_a_server(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    protocol = type("Leaving", (asyncio.Protocol,), {"eof_received": leave})
    with contextlib.closing(await loop.create_server(protocol, "127.0.0.1")) as server:
        socket.create_connection(server.sockets[0].getsockname()).close()
        await _for_ever()


async def _at_a_datagram(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    protocol = type("Leaving", (asyncio.DatagramProtocol,), {"datagram_received": leave})
    transport: asyncio.DatagramTransport
    transport, _ = await loop.create_datagram_endpoint(protocol, ("127.0.0.1", 0))
    with contextlib.closing(transport):
        transport.sendto(b"!", transport.get_extra_info("sockname"))
        await _for_ever()


async def _at_the_end_of_a_child(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    protocol = type("Leaving", (asyncio.SubprocessProtocol,), {"process_exited": leave})
    transport: asyncio.SubprocessTransport
    transport, _ = await loop.subprocess_exec(protocol, "cat", stdout=None, stderr=None)
    with contextlib.closing(transport):
        transport.get_pipe_transport(0).close()  # type: ignore[union-attr]
        await _for_ever()


async def _at_a_signal(loop: asyncio.AbstractEventLoop, leave: Leave) -> None:
    loop.add_signal_handler(signal.SIGUSR1, leave)
    try:
        signal.raise_signal(signal.SIGUSR1)
        await _for_ever()
    finally:
        loop.remove_signal_handler(signal.SIGUSR1)


_WAYS: dict[str, Way] = {
    "awaited_task": _await_a_hand_built_task,
    "other_context": _await_a_task_of_another_context,
    "from_other_context": _from_a_task_of_another_context,
    "task_in_no_context": _in_no_context(lambda loop, leave: loop.create_task(_call(leave))),
    "callback_in_no_context": _in_no_context(lambda loop, leave: loop.call_soon(leave)),
    "given_context": lambda loop, leave: loop.call_soon(leave, context=contextvars.Context()),
    "done_in_other_context": _when_done_in_another_context,
    "eager_task": _eagerly(_after_a_future, by_hand=False),
    "eager_done_callback": _eagerly(_as_a_callback, by_hand=False),
    "eager_task_by_hand": _eagerly(_after_an_event, by_hand=True),
    "forgotten_task": lambda _, leave: asyncio.Task(_call(leave)),
    "pending_future": _await_a_future(pending=True),
    "ended_future": _await_a_future(pending=False),
    "call_soon": lambda loop, leave: loop.call_soon(leave),
    "by_keyword": lambda loop, leave: loop.call_soon(callback=leave),
    "call_later": lambda loop, leave: loop.call_later(0.001, leave),
    "call_at": lambda loop, leave: loop.call_at(loop.time() + 0.001, leave),
    "call_soon_threadsafe": _from_a_thread,
    "add_done_callback": _when_done,
    "add_reader": _when_ready("reader"),
    "add_writer": _when_ready("writer"),
    "connection_made": _in_a_protocol("connection_made"),
    "data_received": _in_a_protocol("data_received"),
    "eof_received": _in_a_protocol("eof_received"),
    "connection_lost": _in_a_protocol("connection_lost"),
    "slots": _in_a_protocol("connection_lost", __slots__=()),
    "set_protocol": _in_a_protocol_that_is_set_later("connection_lost"),
    "set_protocol_data": _in_a_protocol_that_is_set_later("data_received"),
    "server": _in_a_server,
    "datagram_received": _at_a_datagram,
    "process_exited": _at_the_end_of_a_child,
}
_with_each_end = pytest.mark.parametrize(
    ("leave", "said"), [(_exit, "SystemExit.+3"), (_interrupt, "KeyboardInterrupt")]
)


async def _failure_is_reported(api: StandIn) -> None:
    while not api.asked("report-failure"):
        await asyncio.sleep(0.01)


def _beside_an_innocent(api: StandIn, way: Way, leave: Leave) -> Callable[[Task], Awaitable[None]]:
    """Offer two tasks, and return their handler: the guilty one waits for what never comes."""
    api.offer(task_id="innocent")
    api.offer(task_id="harm")

    async def work(task: Task) -> None:
        if task.id == "innocent":
            await _failure_is_reported(api)
            return
        if asyncio.iscoroutine(begun := way(asyncio.get_running_loop(), leave)):
            await begun
        await _for_ever()

    return lambda task: asyncio.wait_for(work(task), _PATIENCE_SECONDS)


def _consume(api: StandIn, loop_name: str, handler: Callable[[Task], object], tasks: int) -> None:
    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(handler, prefetch=tasks, max_tasks=tasks)

    try:
        RUNS[loop_name](work())
    except (SystemExit, KeyboardInterrupt):  # it would end pytest
        pytest.fail("the loop was ended")


def _assert_only_the_guilty_failed(api: StandIn, said: str) -> None:
    assert [body["lease_token"] for body in api.asked("status")] == ["innocent"]
    [failure] = api.asked("report-failure")
    assert failure["lease_token"] == "harm"
    assert re.search(said, failure["error"].splitlines()[0])
    assert api.asked("release") == []


@_with_each_loop
@_with_each_end
@pytest.mark.parametrize("way", [*_WAYS.values(), _at_a_signal], ids=[*_WAYS, "signal_handler"])
def test_an_exit_on_the_callers_loop_fails_its_task_only(
    api: StandIn, loop_name: str, way: Way, leave: Leave, said: str
) -> None:
    _consume(api, loop_name, _beside_an_innocent(api, way, leave), 2)
    _assert_only_the_guilty_failed(api, said)


_SENDINGS: dict[str, Way] = {
    "callback": lambda loop, leave: loop.call_soon_threadsafe(leave),
    "coroutine": lambda loop, leave: asyncio.run_coroutine_threadsafe(_call(leave), loop),
}


@_with_each_loop
@_with_each_end
@pytest.mark.parametrize("send", _SENDINGS.values(), ids=_SENDINGS)
def test_an_exit_from_a_thread_that_knows_no_task_ends_nothing(
    api: StandIn,
    loop_name: str,
    send: Way,
    leave: Leave,
    said: str,
    caplog: pytest.LogCaptureFixture,
) -> None:
    api.offer()

    async def handle(_: Task) -> None:
        loop = asyncio.get_running_loop()
        passed = loop.create_future()

        def pass_and_leave() -> None:
            passed.set_result(None)
            leave()

        threading.Thread(target=send, args=(loop, pass_and_leave)).start()
        await passed

    _consume(api, loop_name, handle, 1)
    assert len(api.asked("status")) == 1
    assert re.search(f"another thread.+{said}", caplog.text)


@_with_each_loop
@pytest.mark.parametrize("send", _SENDINGS.values(), ids=_SENDINGS)
def test_after_the_work_an_exit_from_a_thread_is_the_programs(
    api: StandIn, loop_name: str, send: Way
) -> None:
    api.offer()

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(lambda _: None, max_tasks=1)
        await asyncio.to_thread(send, asyncio.get_running_loop(), _exit)
        await asyncio.sleep(_PATIENCE_SECONDS)

    with pytest.raises(SystemExit):
        RUNS[loop_name](work())


@_with_each_loop
def test_the_callers_own_exit_ends_the_loop_although_a_thread_woke_it(
    api: StandIn, loop_name: str
) -> None:
    api.offer()

    async def work() -> None:
        begun = threading.Event()

        async def handle(_: Task) -> None:
            begun.set()
            await asyncio.sleep(_PATIENCE_SECONDS)

        async def leave_then() -> None:
            await asyncio.to_thread(begun.wait)
            await asyncio.create_task(_call(_exit))

        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await asyncio.gather(sdk.start_consuming(handle, max_tasks=1), leave_then())

    with pytest.raises(SystemExit):
        RUNS[loop_name](work())
    assert api.asked("report-failure") == []


@_with_each_end
@pytest.mark.parametrize("way", _WAYS.values(), ids=_WAYS)
def test_an_exit_on_the_loop_of_the_blocking_client_fails_its_task_only(
    api: StandIn, way: Way, leave: Leave, said: str
) -> None:
    with AgentSDK(api.url, "dva_key") as sdk:
        sdk.start_consuming(_beside_an_innocent(api, way, leave), prefetch=2, max_tasks=2)
    _assert_only_the_guilty_failed(api, said)


@_with_each_loop
def test_an_exit_that_a_plain_handler_sends_to_the_loop_fails_its_task(
    api: StandIn, loop_name: str
) -> None:
    api.offer()

    async def work() -> None:
        loop, passed = asyncio.get_running_loop(), threading.Event()

        def handle(_: Task) -> None:
            loop.call_soon_threadsafe(_exit)
            loop.call_soon_threadsafe(passed.set)
            passed.wait(_PATIENCE_SECONDS)

        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(handle, max_tasks=1)

    RUNS[loop_name](work())
    assert "SystemExit(3)" in api.asked("report-failure")[0]["error"]


@_with_each_loop
def test_an_exit_after_the_end_of_its_task_is_logged(
    api: StandIn, loop_name: str, caplog: pytest.LogCaptureFixture
) -> None:
    api.offer()

    async def work() -> None:
        later = asyncio.get_running_loop().create_future()

        async def handle(_: Task) -> None:
            later.add_done_callback(_exit)

        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(handle, max_tasks=1)
        later.set_result(None)
        await asyncio.sleep(0)

    RUNS[loop_name](work())
    assert len(api.asked("status")) == 1
    assert "SystemExit(3)" in caplog.text


@_with_each_loop
def test_the_callers_own_exit_ends_the_loop_although_a_handler_woke_it(
    api: StandIn, loop_name: str
) -> None:
    token = api.offer()

    async def work() -> None:
        begun = asyncio.get_running_loop().create_future()
        begun.add_done_callback(_exit)

        async def handle(_: Task) -> None:
            begun.set_result(None)
            await asyncio.sleep(_PATIENCE_SECONDS)

        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(handle, max_tasks=1)

    with pytest.raises(SystemExit):
        RUNS[loop_name](work())
    assert api.asked("report-failure") == []
    assert api.asked("release") == [{"lease_token": token}]


@_with_each_loop
def test_so_does_that_at_the_end_of_the_callers_own_child(api: StandIn, loop_name: str) -> None:
    api.offer()

    async def work() -> None:
        protocol = type("Leaving", (asyncio.SubprocessProtocol,), {"process_exited": _exit})
        child: asyncio.SubprocessTransport
        child, _ = await asyncio.get_running_loop().subprocess_exec(
            protocol, "sleep", "60", stdin=None, stdout=None, stderr=None
        )

        async def handle(_: Task) -> None:
            os.kill(child.get_pid(), signal.SIGKILL)
            await asyncio.sleep(_PATIENCE_SECONDS)

        with contextlib.closing(child):
            async with AsyncAgentSDK(api.url, "dva_key") as sdk:
                await sdk.start_consuming(handle, max_tasks=1)

    with pytest.raises(SystemExit):
        RUNS[loop_name](work())


@_with_each_loop
def test_the_loop_still_refuses_a_coroutine_as_a_callback(api: StandIn, loop_name: str) -> None:
    api.offer()

    async def handle(_: Task) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, _for_ever)

    _consume(api, loop_name, handle, 1)
    assert api.asked("report-failure")[0]["error"].startswith("TypeError: coroutines cannot")


@_with_each_loop
@pytest.mark.skipif(sys.version_info < (3, 11), reason="a task cannot be given a context")
def test_a_context_that_handlers_share_is_left_as_it_is(api: StandIn, loop_name: str) -> None:
    api.offer(task_id="innocent")
    api.offer(task_id="harm")
    shared, used = contextvars.Context(), asyncio.Event()

    async def handle(task: Task) -> None:
        loop: Any = asyncio.get_running_loop()
        if task.id == "innocent":
            used.set()
            await loop.create_task(_failure_is_reported(api), context=shared)
        else:
            await used.wait()
            await loop.create_task(_call(_exit), context=shared)

    _consume(api, loop_name, handle, 2)
    _assert_only_the_guilty_failed(api, "SystemExit")
    assert not shared


def test_debug_mode_names_the_task_that_is_slow(
    api: StandIn, caplog: pytest.LogCaptureFixture
) -> None:
    api.offer()

    async def handle(_: Task) -> None:
        asyncio.get_running_loop().set_debug(True)
        asyncio.get_running_loop().slow_callback_duration = 0
        await asyncio.create_task(asyncio.sleep(0), name="the slow one")

    _consume(api, "asyncio", handle, 1)
    assert re.search("Executing <Task [a-z]+ name='the slow one'", caplog.text)


@_with_each_loop
def test_a_protocol_may_change_its_class(api: StandIn, loop_name: str) -> None:
    api.offer()
    heard: asyncio.Queue[str] = asyncio.Queue()

    class Before(asyncio.Protocol):
        def connection_made(self, _: object) -> None:
            self.__class__ = After

        def connection_lost(self, _: object) -> None:
            heard.put_nowait("Before")

    class After(Before):
        def connection_lost(self, _: object) -> None:
            heard.put_nowait("After")

    async def handle(_: Task) -> str:
        ours, theirs = socket.socketpair()
        with theirs:
            await asyncio.get_running_loop().create_connection(Before, sock=ours)
        return await heard.get()

    _consume(api, loop_name, handle, 1)
    assert api.asked("status")[0]["result"] == "After"


def test_on_pythons_loop_a_closed_stream_needs_no_garbage_collector(api: StandIn) -> None:
    api.offer()

    async def use_a_stream() -> weakref.ref[asyncio.BaseProtocol]:
        ours, theirs = socket.socketpair()
        with theirs:
            _, writer = await asyncio.open_connection(sock=ours)
            protocol = weakref.ref(writer.transport.get_protocol())
            writer.close()
            await writer.wait_closed()
        return protocol

    async def handle(_: Task) -> bool:
        return (await use_a_stream())() is None

    gc.disable()
    try:
        _consume(api, "asyncio", handle, 1)
    finally:
        gc.enable()
    assert api.asked("status")[0]["result"] is True


@_with_each_loop
def test_the_connection_of_a_protocol_that_exits_is_closed(api: StandIn, loop_name: str) -> None:
    api.offer()
    ours, theirs = socket.socketpair()

    async def handle(_: Task) -> None:
        protocol = type("Leaving", (asyncio.Protocol,), {"eof_received": _exit})
        await asyncio.get_running_loop().create_connection(protocol, sock=ours)
        theirs.shutdown(socket.SHUT_WR)
        await _for_ever()

    with ours, theirs:
        _consume(api, loop_name, handle, 1)
        assert ours.fileno() == -1
