"""The differences between a recorded request and the one that a handler sent."""

from __future__ import annotations

import itertools
import json
import re
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple
from unicodedata import normalize

_MISSING = object()
_SHOWN_CHARACTERS = 200


class Difference(NamedTuple):
    """Two values at a path such as `messages[0].content`."""

    path: str
    recorded: Any
    sent: Any

    def __str__(self) -> str:
        recorded, sent = _text(self.recorded), _text(self.sent)
        if normalize("NFKC", recorded) == normalize("NFKC", sent):  # They would look the same.
            recorded, sent = ascii(self.recorded), ascii(self.sent)
        pairs = enumerate(itertools.zip_longest(recorded, sent))
        first = next((index for index, (old, new) in pairs if old != new), 0)
        start = max(0, first - _SHOWN_CHARACTERS // 2)
        return (
            f"{self.path}\n  recorded: {_excerpt(recorded, start)}"
            f"\n  sent:     {_excerpt(sent, start)}"
        )


class Comparison:
    """Compares JSON values, apart from some fields and the matches of some patterns."""

    def __init__(
        self, fields: Iterable[str] = (), patterns: Iterable[str | re.Pattern[str]] = ()
    ) -> None:
        self._fields = set(fields)
        self._patterns = [re.compile(pattern) for pattern in patterns]

    def differences(self, recorded: Any, sent: Any, path: str = "") -> Iterator[Difference]:
        """Yield the differences in the order of the recorded value."""
        if path in self._fields:
            return
        if isinstance(recorded, dict) and isinstance(sent, dict):
            for name in {**recorded, **sent}:
                old, new = recorded.get(name, _MISSING), sent.get(name, _MISSING)
                yield from self.differences(old, new, f"{path}.{name}" if path else name)
        elif isinstance(recorded, list) and isinstance(sent, list):
            pairs = itertools.zip_longest(recorded, sent, fillvalue=_MISSING)
            for index, (old, new) in enumerate(pairs):
                yield from self.differences(old, new, f"{path}[{index}]")
        elif isinstance(recorded, bool) != isinstance(sent, bool):
            yield Difference(path, recorded, sent)
        elif recorded != sent and (old := self._mask(recorded)) != (new := self._mask(sent)):
            yield Difference(path, old, new)

    def _mask(self, value: Any) -> Any:
        if isinstance(value, str):
            for pattern in self._patterns:
                value = pattern.sub("<ignored>", value)
        return value


def _text(value: Any) -> str:
    return (
        "(nothing)" if value is _MISSING else json.dumps(value, ensure_ascii=False, default=float)
    )


def _excerpt(text: str, start: int) -> str:
    end = start + _SHOWN_CHARACTERS
    return ("..." if start else "") + text[start:end] + ("..." if text[end:] else "")
