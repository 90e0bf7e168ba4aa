"""The SDK for coroutines."""

from __future__ import annotations

import asyncio
import inspect
import multiprocessing
import signal
import sys
import threading
import time
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import pytest
from loops import RUNS
from stand_in import StandIn

from devart import AgentSDK, AsyncAgentSDK, LeaseLost, Task, TaskFailed

# What a handler does to signals outlasts the work.
pytestmark = pytest.mark.usefixtures("usual_signals")


def _run[T](coroutine: Coroutine[Any, Any, T]) -> T:
    return asyncio.run(asyncio.wait_for(coroutine, 30))


async def _asked(api: StandIn, action: str) -> None:
    """Wait until the API is asked for something, for at most ten seconds."""
    give_up_at = time.monotonic() + 10
    while not api.asked(action):
        assert time.monotonic() < give_up_at, f"nobody asked for {action}"
        await asyncio.sleep(0.01)


def test_calls_are_awaited(api: StandIn) -> None:
    token = api.offer()

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            [task] = await sdk.claim(wait_seconds=1)
            await sdk.extend_lease(task, 30)
            assert (await sdk.create_task("T", parent=task)).status == "TODO"
            assert (await sdk.complete(task, {1, 2})).status == "DONE"
            api.lost.add(token)
            with pytest.raises(LeaseLost):
                await sdk.give_back(task)

    _run(work())
    assert api.asked("status")[0]["result"] == [1, 2]


def test_it_takes_all_that_the_other_client_takes() -> None:
    for name, method in inspect.getmembers(AsyncAgentSDK, callable):
        its = getattr(AgentSDK, name, None)
        if its is not None and not name.startswith("_"):
            taken = inspect.signature(method).parameters
            missing = [it for it in inspect.signature(its).parameters if it not in taken]
            assert not missing, name


def test_calls_do_not_block_the_loop(api: StandIn) -> None:
    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            api.hold_claims.clear()
            api.offer()
            claiming = asyncio.create_task(sdk.claim())
            await _asked(api, "claim")
            await sdk.heartbeat()
            assert not claiming.done()
            api.hold_claims.set()
            assert len(await claiming) == 1

    _run(work())


def test_what_a_cancelled_claim_brings_goes_back(api: StandIn) -> None:
    token = api.offer()

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            api.hold_claims.clear()
            claiming = asyncio.create_task(sdk.claim())
            await _asked(api, "claim")
            claiming.cancel()
            with pytest.raises(asyncio.CancelledError):
                await claiming
            api.hold_claims.set()
            await _asked(api, "release")

    _run(work())
    assert api.asked("release") == [{"lease_token": token}]


@dataclass
class Question:
    text: str


def test_handlers_run_on_the_callers_loop_and_may_have_typed_payloads(api: StandIn) -> None:
    api.offer(payload={"text": "why"})

    async def work() -> int:
        loop = asyncio.get_running_loop()
        sdk = AsyncAgentSDK(api.url, "dva_key")

        async def handle(task: Task[Question]) -> str:
            assert asyncio.get_running_loop() is loop
            await sdk.heartbeat()
            return task.payload.text.upper()

        async with sdk:
            return await sdk.start_consuming(
                handle, max_tasks=1, read_payload=lambda raw: Question(**raw)
            )

    assert _run(work()) == 1
    assert api.asked("status")[0]["result"] == "WHY"


def test_stop_finishes_what_is_in_hand(api: StandIn) -> None:
    api.offer()

    async def work() -> int:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:

            async def handle(_: Task) -> str:
                assert sdk.stop()
                await asyncio.sleep(0.1)
                return "finished"

            return await sdk.start_consuming(handle)

    assert _run(work()) == 1
    assert api.asked("status")[0]["result"] == "finished"


def test_cancelled_consuming_gives_its_tasks_back(api: StandIn) -> None:
    token = api.offer()
    ended: list[str] = []

    async def work() -> None:
        begun = asyncio.Event()

        async def handle(_: Task) -> None:
            begun.set()
            try:
                await asyncio.sleep(60)
            finally:
                ended.append("cancelled")

        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            consuming = asyncio.create_task(sdk.start_consuming(handle))
            await begun.wait()
            consuming.cancel()
            with pytest.raises(asyncio.CancelledError):
                await consuming

    _run(work())
    assert ended == ["cancelled"]
    assert api.asked("release") == [{"lease_token": token}]
    assert api.asked("report-failure") == []


def test_signals_outside_of_the_main_thread_are_refused_and_the_next_run_works(
    api: StandIn,
) -> None:
    async def work() -> int:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            with pytest.raises(RuntimeError, match="main thread"):
                await sdk.start_consuming(lambda _: None, signals=True)
            return await sdk.start_consuming(lambda _: None, max_tasks=1)

    api.offer()
    with ThreadPoolExecutor() as threads:
        assert threads.submit(_run, work()).result(30) == 1


def test_arguments_are_checked_before_anything_begins(api: StandIn) -> None:
    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            with pytest.raises(TypeError, match="prefetch"):
                await sdk.start_consuming(lambda _: None, prefetch=2.5)  # type: ignore[arg-type]
            assert not sdk.stop()

    _run(work())
    assert api.requests == []


def test_what_a_cancelled_claim_brings_goes_back_although_the_sdk_was_left(api: StandIn) -> None:
    token = api.offer()

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            api.hold_claims.clear()
            claiming = asyncio.create_task(sdk.claim())
            await _asked(api, "claim")
            claiming.cancel()
        api.hold_claims.set()
        await _asked(api, "release")

    _run(work())
    assert api.asked("release") == [{"lease_token": token}]


def test_closed_twice_it_is_closed(api: StandIn) -> None:
    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.close()
            with pytest.raises(RuntimeError, match="closed"):
                await sdk.claim()

    _run(work())
    assert api.requests == []


def test_what_is_in_hand_still_works_when_the_sdk_is_closed(api: StandIn) -> None:
    api.offer()

    async def work() -> int:
        sdk = AsyncAgentSDK(api.url, "dva_key")

        async def handle(task: Task) -> str:
            await sdk.close()
            await sdk.extend_lease(task)
            return "finished"

        return await sdk.start_consuming(handle)

    assert _run(work()) == 1
    assert api.asked("status")[0]["result"] == "finished"


@pytest.mark.parametrize("closed", [True, False])
def test_a_loop_that_ends_without_cancelling_gives_its_tasks_back(
    api: StandIn,
    eventually: Callable[[Callable[[], bool]], None],
    monkeypatch: pytest.MonkeyPatch,
    closed: bool,
) -> None:
    monkeypatch.setattr("devart._worker.handler._MAX_STANDSTILL_SECONDS", 0.1)
    token = api.offer()
    loop = asyncio.new_event_loop()
    sdk = AsyncAgentSDK(api.url, "dva_key")

    async def handle(_: Task) -> None:
        loop.stop()
        await asyncio.Event().wait()

    consuming = loop.create_task(sdk.start_consuming(handle))
    loop.run_forever()
    if closed:
        loop.close()
    eventually(lambda: not sdk.stop())
    assert api.asked("release") == [{"lease_token": token}]
    assert api.asked("report-failure") == []
    assert not consuming.done()
    eventually(lambda: not any("devart-task" in it.name for it in threading.enumerate()))
    if not closed:
        assert loop.run_until_complete(consuming) == 1
        loop.close()
    sdk.sdk.close()


async def _raise(error: BaseException) -> None:
    raise error


async def _cancel_oneself() -> None:
    own = asyncio.current_task()
    assert own is not None
    own.cancel()
    await asyncio.Event().wait()


async def _be_cancelled_by_a_watchdog() -> None:
    own = asyncio.current_task()
    assert own is not None
    threading.Thread(target=own.get_loop().call_soon_threadsafe, args=(own.cancel,)).start()
    await asyncio.Event().wait()


async def _fail_when_cancelled(waiting: Awaitable[object]) -> None:
    try:
        await waiting
    except asyncio.CancelledError:
        raise TaskFailed("too slow", retryable=False) from None


@pytest.mark.parametrize(
    ("harm", "said"),
    [
        (lambda: _raise(SystemExit(3)), "SystemExit"),
        (lambda: _raise(KeyboardInterrupt()), "KeyboardInterrupt"),
        (lambda: asyncio.to_thread(sys.exit, 3), "SystemExit"),
        (lambda: _raise(asyncio.CancelledError()), "CancelledError"),
        (_cancel_oneself, "CancelledError"),
        (_be_cancelled_by_a_watchdog, "CancelledError"),
        (lambda: _fail_when_cancelled(_be_cancelled_by_a_watchdog()), "too slow"),
    ],
)
def test_a_handler_that_wants_to_end_the_callers_loop_fails_its_task_only(
    api: StandIn, harm: Callable[[], Awaitable[object]], said: str
) -> None:
    api.offer(task_id="innocent")
    api.offer(task_id="harm")

    async def handle(task: Task) -> None:
        await (harm() if task.id == "harm" else _asked(api, "report-failure"))

    async def work() -> int:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            return await sdk.start_consuming(handle, prefetch=2, max_tasks=2)

    try:
        assert _run(work()) == 2
    except KeyboardInterrupt:  # it would end pytest
        pytest.fail("the loop was ended")
    assert [body["lease_token"] for body in api.asked("status")] == ["innocent"]
    [failure] = api.asked("report-failure")
    assert failure["lease_token"] == "harm"
    assert said in failure["error"]


@pytest.mark.parametrize("loop_name", RUNS)
def test_the_callers_loop_and_the_signal_module_are_not_modified(
    api: StandIn, loop_name: str
) -> None:
    api.offer()
    functions = dict(vars(signal))

    async def handle(_: Task) -> list[str]:
        loop = asyncio.get_running_loop()
        replaced = [name for name in getattr(loop, "__dict__", ()) if hasattr(type(loop), name)]
        return replaced + [name for name in functions if vars(signal)[name] is not functions[name]]

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            await sdk.start_consuming(handle, max_tasks=1, signals=True)

    RUNS[loop_name](work())
    assert api.asked("status")[0]["result"] == []


@pytest.mark.parametrize("around", [lambda waiting: waiting, _fail_when_cancelled])
def test_the_callers_own_exit_ends_the_loop_and_costs_no_retry(
    api: StandIn, around: Callable[[Awaitable[object]], Awaitable[object]]
) -> None:
    token = api.offer()
    begun = asyncio.Event()

    async def handle(_: Task) -> None:
        begun.set()
        await around(asyncio.Event().wait())

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            consuming = asyncio.create_task(sdk.start_consuming(handle))
            await begun.wait()
            leaving = asyncio.create_task(_raise(SystemExit(3)))
            try:
                await consuming
            finally:
                assert isinstance(leaving.exception(), SystemExit)

    with pytest.raises(SystemExit):
        _run(work())
    assert api.asked("report-failure") == []
    assert api.asked("release") == [{"lease_token": token}]


def test_the_task_of_a_handler_that_is_cancelled_alone_fails(api: StandIn) -> None:
    token = api.offer()
    handlers: asyncio.Queue[Any] = asyncio.Queue()

    async def handle(_: Task) -> None:
        handlers.put_nowait(asyncio.current_task())
        await asyncio.Event().wait()

    async def work() -> None:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            consuming = asyncio.create_task(sdk.start_consuming(handle, max_tasks=1))
            (await handlers.get()).cancel()
            await consuming

    _run(work())
    assert [body["lease_token"] for body in api.asked("report-failure")] == [token]
    assert api.asked("release") == []


def test_one_signal_lets_all_who_listen_finish_and_the_loop_keeps_its_own(api: StandIn) -> None:
    api.offer()
    api.offer()
    begun = asyncio.Semaphore(0)
    heard = asyncio.Event()

    async def handle(_: Task) -> None:
        begun.release()
        await heard.wait()

    async def consume() -> int:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            return await sdk.start_consuming(handle, signals=True)

    async def work() -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, heard.set)
        consuming = asyncio.gather(consume(), consume())
        await begun.acquire()
        await begun.acquire()
        signal.raise_signal(signal.SIGTERM)
        signal.raise_signal(signal.SIGUSR1)
        await consuming
        heard.clear()
        signal.raise_signal(signal.SIGUSR1)
        await heard.wait()

    _run(work())
    assert len(api.asked("status")) == 2
    assert api.asked("release") == []


@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_the_signal_of_a_forked_child_is_not_the_agents(api: StandIn) -> None:
    api.offer()
    child = multiprocessing.get_context("fork").Process(
        target=signal.raise_signal, args=(signal.SIGTERM,)
    )

    def handle(_: Task) -> None:
        child.start()
        child.join()

    async def work() -> int:
        async with AsyncAgentSDK(api.url, "dva_key") as sdk:
            consuming = asyncio.create_task(sdk.start_consuming(handle, signals=True))
            await _asked(api, "status")
            api.offer()
            await _asked(api, "report-failure")  # the child cannot be started twice
            sdk.stop()
            return await consuming

    assert _run(work()) == 2
    assert child.exitcode == -signal.SIGTERM


async def _listen_during(api: StandIn, meddle: Callable[[], object]) -> None:
    api.offer()

    async def handle(_: Task) -> None:
        meddle()

    async with AsyncAgentSDK(api.url, "dva_key") as sdk:
        await sdk.start_consuming(handle, signals=True, max_tasks=1)
    assert api.asked("report-failure") == []


def test_the_sdks_signal_handler_does_after_the_work_what_was_done_before(api: StandIn) -> None:
    heard: list[int] = []
    saved: list[Any] = []
    signal.signal(signal.SIGTERM, lambda number, _: heard.append(number))

    _run(_listen_during(api, lambda: saved.append(signal.getsignal(signal.SIGTERM))))

    signal.signal(signal.SIGTERM, saved[0])
    signal.raise_signal(signal.SIGTERM)
    assert heard == [signal.SIGTERM]


@pytest.mark.parametrize("loop_name", RUNS)
def test_a_handler_for_sigterm_that_is_set_meanwhile_stays(api: StandIn, loop_name: str) -> None:
    signal.signal(signal.SIGTERM, signal.SIG_IGN)  # or a failure would end pytest

    async def work() -> None:
        loop, heard = asyncio.get_running_loop(), asyncio.Event()
        await _listen_during(api, lambda: loop.add_signal_handler(signal.SIGTERM, heard.set))
        signal.raise_signal(signal.SIGTERM)
        await asyncio.wait_for(heard.wait(), 10)

    RUNS[loop_name](work())
