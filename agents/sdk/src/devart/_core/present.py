"""Recognizing the current time in values, which differs between attempts at the same work."""

from __future__ import annotations

import contextlib
import re
import time
from datetime import UTC, date, datetime, timedelta

# The clock may have been read a little before the attempt began, or be a little ahead.
_EARLIER_SECONDS = 120
_LATER_SECONDS = 60
TIME = re.compile(
    r"(?<![\d:-])(?:(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d)(?::\d\d(?:\.\d+)?)?(Z|[+-]\d\d:\d\d)?)?"
    r"|(\d\d:\d\d)(?::\d\d(?:\.\d+)?)?)(?![\d:])"
)
_UNIX_TIME = re.compile(r"\b(?:\d{13}|\d{10})(?:\.\d+)?\b", re.ASCII)


class Present:
    """The time from the start of an attempt until now.

    Args:
        started: when the attempt began, from `time.time`.
    """

    def __init__(self, started: float) -> None:
        self._from = started - _EARLIER_SECONDS
        self._now = time.time()
        self._to = self._now + _LATER_SECONDS

    def has_number(self, number: float) -> bool:
        """Return whether a number is a Unix time in seconds or milliseconds, or a monotonic one."""
        if self._from <= number <= self._to or self._from * 1000 <= number <= self._to * 1000:
            return True
        # An amount can be near the monotonic clock too, but has few digits.
        return (
            isinstance(number, float)
            and round(number, 4) != number
            and self._from <= number - time.monotonic() + self._now <= self._to
        )

    def masked(self, text: str, *, dates: bool = False) -> str:
        """Return a text with a placeholder for each current ISO time or Unix time.

        A date without a time is usually data, and is replaced only with `dates`.
        """

        def mask(match: re.Match[str]) -> str:
            is_kept = match[0] == match[1] and not dates
            return "<now>" if not is_kept and self._has_match(*match.groups()) else match[0]

        text = TIME.sub(mask, text)
        return _UNIX_TIME.sub(lambda it: "<now>" if self.has_number(float(it[0])) else it[0], text)

    def _has_match(
        self, day: str | None, clock: str | None, zone: str | None, clock_alone: str | None
    ) -> bool:
        ends = [datetime.fromtimestamp(it, UTC) for it in (self._from, self._to)]
        days = {it.date() for end in ends for it in (end, end.astimezone())}
        with contextlib.suppress(ValueError, OverflowError):
            if day and not clock:
                return date.fromisoformat(day) in days
            offset = (zone or "").replace("Z", "+00:00")
            return any(
                self._has_minute(datetime.fromisoformat(f"{it}T{clock or clock_alone}{offset}"))
                for it in ([day] if day else days)
            )
        return False

    def _has_minute(self, minute: datetime) -> bool:
        # A time without a zone may be local or UTC.
        readings = [minute] if minute.tzinfo else [minute, minute.replace(tzinfo=UTC)]
        return any(
            self._from <= (it + timedelta(minutes=1)).timestamp() and it.timestamp() <= self._to
            for it in readings
        )
