"""Whose an exit is: a signal's, and so the program's, or that of the code which ran."""

from __future__ import annotations

import asyncio
import functools
import signal
import sys
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from types import TracebackType
from typing import Any

import pytest

from devart.signal_exits import is_by_signal

pytestmark = pytest.mark.usefixtures("usual_signals")


def _end_of(call: Callable[..., object], *given: object) -> BaseException:
    with pytest.raises((SystemExit, KeyboardInterrupt)) as raised:
        call(*given)
    return raised.value


def _raised_by_a_future(error: Any) -> BaseException:
    async def ask() -> BaseException:
        future = asyncio.get_running_loop().create_future()
        future.set_exception(error)
        return _end_of(future.result)

    loop = asyncio.new_event_loop()  # `asyncio.run` would set a handler for Ctrl-C
    try:
        return loop.run_until_complete(ask())
    finally:
        loop.close()


def test_the_interrupt_of_a_pools_worker_is_not_the_programs() -> None:
    with ProcessPoolExecutor(1, get_context("spawn")) as pool:
        error = pool.submit(signal.default_int_handler, signal.SIGINT, None).exception()
    assert not is_by_signal(_raised_by_a_future(error))


def test_no_interrupt_is_ctrl_c_while_that_raises_none() -> None:
    signal.signal(signal.SIGINT, lambda *_: None)
    assert not is_by_signal(_raised_by_a_future(KeyboardInterrupt()))


@pytest.mark.parametrize("place", [-1, 1_000_000], ids=["before_the_first", "as_in_cython"])
def test_ctrl_c_is_known_where_there_is_no_instruction(place: int) -> None:
    trace = TracebackType(None, sys._getframe(), place, 1)
    assert is_by_signal(KeyboardInterrupt().with_traceback(trace))


def _leave_tidily(number: int, frame: object) -> None:
    del number, frame
    sys.exit(7)


def _leave(*_: object) -> None:
    sys.exit(7)


@pytest.mark.parametrize("handler", [_leave_tidily, functools.partial(_leave_tidily)])
def test_a_signal_handler_is_known_that_deletes_its_arguments(handler: Any) -> None:
    signal.signal(signal.SIGTERM, handler)
    assert is_by_signal(_end_of(signal.raise_signal, signal.SIGTERM))


def test_a_signal_handler_that_the_code_calls_is_the_codes() -> None:
    signal.signal(signal.SIGTERM, _leave)
    assert not is_by_signal(_end_of(_leave, signal.SIGTERM, None))
