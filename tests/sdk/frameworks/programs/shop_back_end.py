"""What the shop's handlers share in every framework: effects, prompts and the current task."""

from collections.abc import Iterable, Iterator
from contextvars import ContextVar
from datetime import UTC, datetime
from typing import Any

from back_end import look_up

from devart import AgentSDK, NoEffect, Task, TaskFailed

TASK: ContextVar[Task] = ContextVar("task")
MESSAGE = "Please help ada@example.org with her order."


class BookingError(Exception):
    """The shop's own refusal of a call, which then has no effect."""


def option(name: str, default: Any = None) -> Any:
    """Return a member of the task's payload."""
    return TASK.get().payload.get(name, default)


def is_first_attempt() -> bool:
    """Return whether this is the first attempt. Later ones stand for a new release."""
    return TASK.get().attempt == 1


def call(label: str, text: str = "") -> dict[str, Any]:
    """Call the shop."""
    return look_up(option("prompt"), label, text)


def act(label: str) -> str:
    """Have an effect, and fail as the shop says."""
    match call(label)["failure"]:
        case "timeout":
            raise TimeoutError("504 Gateway Timeout")
        case "invalid":
            raise ValueError("the text is too long")
        case "refused":
            raise BookingError("payment does not add up")
        case "busy":
            raise NoEffect("the mail server is busy")
    return "done"


def crash_once() -> None:
    """End a first attempt without using a retry, as a crash does, if the payload asks for it."""
    call("pause")
    if option("crash") and is_first_attempt():
        with AgentSDK.from_env() as client:
            client.give_back(TASK.get())
        raise TaskFailed("a simulated crash")


def unpaid_invoices() -> Iterator[str]:
    """Yield the invoices that are unpaid now, and perhaps crash after the first."""
    for invoice in call("read")["unpaid"]:
        call("begin", invoice)
        yield invoice
        crash_once()


def now() -> str:
    """Return a sentence with the time."""
    return f"It is {datetime.now(UTC).isoformat()}."


def system_prompt(tools: Iterable[str], extra: str = "") -> str:
    """Return a system prompt that tells the model which tools to call."""
    varying = {"time": now(), "deploy": "Be brief." if is_first_attempt() else "Be polite."}
    lines = [f"You work for {option('prompt')}.", *(f"Use {it}." for it in tools), extra]
    return " ".join([*lines, varying.get(option("system"), "")])
