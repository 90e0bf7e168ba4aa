"""Tells the exit of a signal handler from that of the code which the signal interrupted."""

from __future__ import annotations

import dis
import functools
import inspect
import signal
import threading
import traceback
from itertools import pairwise
from types import FrameType

# At which code raises by itself: `raise`, and `await` as the versions of Python spell it.
_RAISING = {"RAISE_VARARGS", "SEND", "YIELD_FROM", "YIELD_VALUE", "JUMP_BACKWARD_NO_INTERRUPT"}
# Since Python 3.13 it is RESUME with these bits; Ctrl-C may come at any other RESUME.
_AFTER_AWAIT = 0b11


def is_by_signal(end: BaseException) -> bool:
    """Whether a signal handler raised this exit: then it is the program's, whatever code it met.

    Python does not say so, but the traceback shows it. A signal handler is given the frame that it
    interrupts; the one for Ctrl-C has no frame of its own, and raises where the code does not.
    """
    if threading.current_thread() is not threading.main_thread():
        return False
    frames = [frame for frame, _ in traceback.walk_tb(end.__traceback__)]
    if any(_handles_a_signal(frame, caller) for caller, frame in pairwise(frames)):
        return True
    return (
        isinstance(end, KeyboardInterrupt)
        and signal.getsignal(signal.SIGINT) is signal.default_int_handler
        # That of a process pool's worker has its traceback as a cause, and is raised again by C.
        and end.__cause__ is None
        and not _is_by_the_code(end)
    )


def _handles_a_signal(frame: FrameType, caller: FrameType) -> bool:
    names, rest_name, _, values = inspect.getargvalues(frame)
    rest = values.get(rest_name) if rest_name else ()
    given = (*(values.get(name) for name in names), *(rest if type(rest) is tuple else ()))
    if any(value is caller for value in given):
        return True
    # Only if it has deleted arguments does its code count: anybody may call a signal handler.
    return any(name not in values for name in names) and any(
        frame.f_code is _code_of_handler(number) for number in signal.valid_signals()
    )


def _code_of_handler(number: int) -> object:
    handler = signal.getsignal(number)
    function = handler.func if isinstance(handler, functools.partial) else handler
    return getattr(function, "__code__", None)


def _is_by_the_code(end: BaseException) -> bool:
    trace = end.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    if trace is None:
        return True
    code, place = trace.tb_frame.f_code.co_code, trace.tb_lasti
    if not 0 <= place < len(code) - 1:  # the function had not begun, or is Cython's
        return False
    name, argument = dis.opname[code[place]], code[place + 1]
    return name in _RAISING or (name == "RESUME" and argument & _AFTER_AWAIT == _AFTER_AWAIT)
