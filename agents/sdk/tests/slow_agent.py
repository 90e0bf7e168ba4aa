"""The program that test_signals.py starts.

API_URL API_KEY KIND [RABBITMQ_URL]; the kind is "plain", or names one of the handlers below.
"""

from __future__ import annotations

import asyncio
import atexit
import contextlib
import multiprocessing
import os
import re
import resource
import signal
import subprocess
import sys
import time

from devart import AgentSDK, AsyncAgentSDK, Task

_SIGNAL_OFTEN = "for _ in $(seq 600); do kill -USR1 $PPID; sleep 0.001; done; echo working"


def _say(line: str) -> None:
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()


def work(task: Task) -> None:
    """Work for as long as the task says, without looking left or right."""
    _say("working")
    time.sleep(task.payload["seconds"])


async def work_async(task: Task) -> None:
    """Do the same without holding a thread."""
    _say("working")
    await asyncio.sleep(task.payload["seconds"])


async def work_in_thread(task: Task) -> None:
    """Do the same in a thread that Python waits for at its end."""
    _say("working")
    await asyncio.to_thread(time.sleep, task.payload["seconds"])


async def work_stubbornly(task: Task) -> None:
    """Do the same, and do not let oneself be cancelled."""
    _say("working")
    while True:
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.sleep(task.payload["seconds"])


async def block_the_loop(task: Task) -> None:
    """Do the same, and let nothing else run on the loop."""
    work(task)


async def block_deafly(task: Task) -> None:
    """Do the same as a library does that no signal brings back to Python."""
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM})
    work(task)


async def block_in_callback(task: Task) -> None:
    """Do the same outside of any asyncio task."""
    asyncio.get_running_loop().call_soon(work, task)
    await asyncio.Event().wait()


async def block_beside_other_signals(task: Task) -> None:
    """Do the same after the loop was given a signal handler, for which it sets the descriptor."""
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, print)
    work(task)


async def block_deafly_beside_other_signals(task: Task) -> None:
    """Do the same so that only the wakeup descriptor can tell."""
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, print)
    await block_deafly(task)


async def block_deafly_after_other_signals(task: Task) -> None:
    """Do the same after the loop's last signal handler has gone, and the descriptor with it."""
    asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, print)
    asyncio.get_running_loop().remove_signal_handler(signal.SIGHUP)
    await block_deafly(task)


def keep_the_interpreter(_: Task) -> None:
    """Work for ever in compiled code that lets no other thread run."""
    _say("working")
    re.match("(a+)+b", "a" * 100)


async def keep_the_interpreter_and_the_loop(task: Task) -> None:
    """Do the same in the main thread."""
    keep_the_interpreter(task)


def keep_the_interpreter_beside_a_timer(_: Task) -> None:
    """Do the same after more signals have come than a socket has room for."""
    subprocess.Popen(["sh", "-c", _SIGNAL_OFTEN])
    re.match("(a+)+b", "a" * 100)


def look_for_children(_: Task) -> None:
    """Say whether there is a child to wait for."""
    try:
        _say(f"children: {os.waitpid(-1, os.WNOHANG)}")
    except ChildProcessError:
        _say("no children")


def _open_many_descriptors() -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 2048), most))
    for _ in range(1100):
        os.open(os.devnull, os.O_RDONLY)


def work_in_child(task: Task) -> None:
    """Do the same in another process, for which Python waits at its end."""
    child = multiprocessing.get_context("spawn").Process(
        target=time.sleep, args=(task.payload["seconds"],)
    )
    child.start()
    _say("working")
    child.join()


def work_and_leave_more(task: Task) -> None:
    """Do the same, and leave something to do for the end."""
    atexit.register(time.sleep, task.payload["seconds"])
    work(task)


_HANDLERS = {
    "async": work_async,
    "to_thread": work_in_thread,
    "child": work_in_child,
    "atexit": work_and_leave_more,
    "interpreter": keep_the_interpreter,
    "crowded": keep_the_interpreter,
    "timer": keep_the_interpreter_beside_a_timer,
    "reaping": look_for_children,
}
_ASYNC_HANDLERS = {
    "async_sdk": work_in_thread,
    "stubborn": work_stubbornly,
    "blocking": block_the_loop,
    "deaf": block_deafly,
    "callback": block_in_callback,
    "beside": block_beside_other_signals,
    "deaf_beside": block_deafly_beside_other_signals,
    "deaf_after": block_deafly_after_other_signals,
    "interpreter_async": keep_the_interpreter_and_the_loop,
}


async def _consume(api_url: str, api_key: str, kind: str) -> None:
    async with AsyncAgentSDK(api_url, api_key) as sdk:
        taken = await sdk.start_consuming(_ASYNC_HANDLERS[kind], wait_seconds=2, signals=True)
    _say(f"stopped after {taken}")


def main(api_url: str, api_key: str, kind: str, rabbitmq_url: str | None = None) -> None:
    """Run until a signal comes."""
    if kind == "timer":
        signal.signal(signal.SIGUSR1, lambda *_: None)
    if kind == "crowded":
        _open_many_descriptors()
    if kind in _ASYNC_HANDLERS:
        asyncio.run(_consume(api_url, api_key, kind))
        return
    with AgentSDK(api_url, api_key, rabbitmq_url) as sdk:
        taken = sdk.start_consuming(_HANDLERS.get(kind, work), wait_seconds=2)
    _say(f"stopped after {taken}")


if __name__ == "__main__":
    main(*sys.argv[1:])
