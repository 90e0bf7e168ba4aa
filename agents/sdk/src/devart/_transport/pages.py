"""Reading a list page by page."""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator
from typing import Any

from devart._core import arguments
from devart._transport.answers import read_answer


def read_pages[T](
    fetch: Callable[[dict[str, Any]], Any], read: Callable[[Any], T], limit: int | None
) -> list[T]:
    """Return up to `limit` items. `fetch` gets the parameters that select the next page."""

    def parse(page: Any) -> tuple[list[T], Any]:
        return [read(item) for item in page["items"]], page.get("next_cursor")

    def items() -> Iterator[T]:
        found, cursor = read_answer(parse, fetch({}))
        yield from found
        while cursor is not None:
            found, cursor = read_answer(parse, fetch({"cursor": cursor}))
            yield from found

    most = None if limit is None else arguments.whole("limit", limit, 0)
    return list(itertools.islice(items(), most))
