"""Reading the API's answers."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from devart._core.errors import ServerError


def read_answer[T](parse: Callable[[Any], T], answer: Any) -> T:
    """Parse an answer.

    One that lacks what the SDK relies on is the API's fault, not a bug of the caller.

    Raises:
        ServerError: it was not understood.
    """
    try:
        return parse(answer)
    except (KeyError, TypeError, ValueError, ArithmeticError, AttributeError) as error:
        raise ServerError(
            f"unexpected response from the API: {error!r}", code="unexpected_answer"
        ) from error
