"""Tells the exit of a signal handler from that of the code which the signal interrupted."""

from __future__ import annotations

import dis
import inspect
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
    if any(_was_given(frame, caller) for caller, frame in pairwise(frames)):
        return True
    return isinstance(end, KeyboardInterrupt) and not _is_by_the_code(end)


def _was_given(frame: FrameType, caller: FrameType) -> bool:
    arguments = inspect.getargvalues(frame)
    named = [arguments.locals.get(name) for name in arguments.args]
    rest = arguments.locals.get(arguments.varargs or "")
    return any(value is caller for value in (*named, *(rest if type(rest) is tuple else ())))


def _is_by_the_code(end: BaseException) -> bool:
    trace = end.__traceback__
    while trace is not None and trace.tb_next is not None:
        trace = trace.tb_next
    if trace is None:
        return True
    operation, argument = trace.tb_frame.f_code.co_code[trace.tb_lasti : trace.tb_lasti + 2]
    name = dis.opname[operation]
    return name in _RAISING or (name == "RESUME" and argument & _AFTER_AWAIT == _AFTER_AWAIT)
