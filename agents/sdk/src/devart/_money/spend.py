"""Money set aside for the length of a block: held before it, settled or given back after it."""

from __future__ import annotations

import asyncio
import os
import threading
import uuid
import weakref
from collections.abc import Callable, Coroutine
from contextlib import AbstractContextManager, ExitStack
from datetime import datetime
from decimal import Decimal
from functools import partial
from typing import Any

from devart._core.errors import (
    BudgetRefused,
    Conflict,
    DevartError,
    InvalidArgument,
    ServerError,
    TaskFailed,
    Unavailable,
)
from devart._core.logs import get_logger
from devart._core.models import Hold, Settlement, Units
from devart._core.text import one_line, text_of
from devart._core.threads import InThread
from devart._core.usd import exact_usd
from devart._money.provider_errors import was_rejected
from devart._money.retry_after import seconds_to_wait
from devart._money.spend_entry import Entry, usd_of_claim
from devart._money.usage import Usage, units_of

_log = get_logger("devart.spend")

_Cost = tuple[Decimal | None, Units | None]
Settle = Callable[[str, Decimal | None, Units | None], Settlement]
"""Settles a hold at so many dollars, or at what was used."""

# What devart is set up to take unless people changed it.
_MAX_DEFER_SECONDS = 86_400.0


class Spend:
    """A block that reserves money before a paid call and settles it afterwards.

    ::

        with sdk.spend("gpt", estimate="0.05") as spend:
            response = client.responses.create(model="...", input=messages)
            spend.settle(usage=response.usage)

    - Entering reserves the money or raises `BudgetRefused`. From then on the hold counts as spent
      if the process dies.
    - `settle` records the actual cost, even above the hold. Call it right after the paid call.
    - An HTTP 4xx error raised in the block releases the hold, unless the block has settled or
      extended it. `release` does the same explicitly.
    - Any other end without `settle` charges the full hold (or `most`) and logs a warning, because
      the call may have been billed.
    - If the service is over budget and has a fallback, the fallback is billed. Read `service_id`
      and call that one. A block that spends without reading it raises `TaskFailed` at its end.
    - If the API is unreachable, the settlement is logged and retried in the background until the
      client closes. Nothing is charged twice.

    In a coroutine, use `async with` and the `_async` methods. They finish even if cancelled.

    Attributes:
        hold_id: the hold; None before the block.
        held_usd: dollars reserved; None before the block and for a hold that came with the task.
        most_usd: the call's maximum cost, if above `held_usd`.
        remaining_usd: dollars left in the tightest budget, if there is one.
    """

    def __init__(
        self,
        entry: Entry,
        in_thread: InThread,
        in_use: Callable[[], AbstractContextManager[object]],
    ) -> None:
        self._service_id = entry.service_id
        self._delegated_from: str | None = None
        self._reason: str | None = None
        self.hold_id: str | None = None
        self.held_usd: Decimal | None = None
        self.most_usd: Decimal | None = None
        self.remaining_usd: Decimal | None = None
        self._entry = entry
        self._money = entry.money
        self._task = entry.task
        self._in_thread = in_thread
        self._in_use = in_use
        self._let_go: Callable[[], object] = lambda: None
        # One at a time: the end of a block and a settlement that was cancelled there may meet.
        self._ending = threading.Lock()
        self._settled = False
        self._released = False
        self._cost: _Cost | None = None
        self._unspent = False
        self._process_id = 0
        # What was asked for, and its key: it may have been made.
        self._unanswered: tuple[object, str] | None = None
        self._extended = False
        self._fallback_unnoticed = False

    @property
    def service_id(self) -> str:
        """The service that is billed: inside the block, the fallback if one was chosen."""
        self._fallback_unnoticed = False
        return self._service_id

    @property
    def delegated_from(self) -> str | None:
        """The requested service, if its fallback is billed instead."""
        self._fallback_unnoticed = False
        return self._delegated_from

    @property
    def reason(self) -> str | None:
        """Why the fallback is billed, if it is."""
        self._fallback_unnoticed = False
        return self._reason

    def __enter__(self) -> Spend:
        if self.hold_id is not None:
            raise RuntimeError("a Spend can be entered only once: call spend() again")
        with ExitStack() as connections:
            # For the length of the block: a client that is closed meanwhile must hear what it cost.
            connections.enter_context(self._in_use())
            hold_id, hold = self._entry.enter()
            # By the end of the block, or when it is forgotten without one.
            self._let_go = weakref.finalize(self, connections.pop_all().close)
        if hold is not None:
            self._note(hold)
        self.hold_id = hold_id
        self._process_id = os.getpid()
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        self._leave(error)

    async def __aenter__(self) -> Spend:
        # Cancelled, the thread goes on, and what it holds would be nobody's.
        try:
            return await self._in_thread(self.__enter__, lambda _: self._leave_unentered())
        except asyncio.CancelledError:
            self._entry.give_up()
            raise

    async def __aexit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        await self._in_thread(partial(self._leave, error))

    def settle(
        self, amount: Decimal | int | str | None = None, *, usage: Usage | None = None
    ) -> Settlement:
        """Record the actual cost, even above the hold. Repeating it has no effect.

        Args:
            amount: dollars, with up to six decimals. A float is refused.
            usage: instead of dollars, `response.usage` of the `openai` or `anthropic` package, or
                quantities by unit. It is priced as of the start of the block. A response's cached
                and reasoning tokens are billed as input and output unless they have their own
                prices.

        Raises:
            Conflict: the hold was settled at another cost.
            InvalidArgument: a unit has no price, or an amount is negative.
            RuntimeError: the block has not started.
            TypeError, ValueError: the amount is invalid, or not exactly one of `amount` and `usage`
                is given.
        """
        hold_id = self._held_hold()
        return self._settle(hold_id, self._told(amount, usage))

    def settle_async(
        self, amount: Decimal | int | str | None = None, *, usage: Usage | None = None
    ) -> Coroutine[Any, Any, Settlement]:
        """Async `settle`. The cost is recorded even if the coroutine is cancelled."""
        hold_id = self._held_hold()
        cost = self._told(amount, usage)
        return self._in_thread(partial(self._settle, hold_id, cost))

    def settle_by(
        self,
        settle: Settle,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement:
        """Settle through another function that takes the hold and the cost, as `Step.save` does."""
        hold_id = self._held_hold()
        return self._settle(hold_id, self._told(amount, usage), settle)

    def tell(
        self, amount: Decimal | int | str | None = None, *, usage: Usage | None = None
    ) -> None:
        """Note the cost now, and settle it at the end of the block."""
        self._held_hold()
        self._told(amount, usage)

    def release(self) -> bool:
        """Release the hold because nothing was spent. A cost given to `settle` still counts.

        Returns:
            False if the hold was already settled or released.

        Raises:
            RuntimeError: the block has not started.
        """
        hold_id = self._held_hold()
        self._unspent = True
        with self._ending:
            if self._cost is not None:
                return False
            given_back = self._given_back(hold_id)
            self._released = True
        return given_back

    def release_async(self) -> Coroutine[Any, Any, bool]:
        """Async `release`. The hold is released even if the coroutine is cancelled."""
        self._held_hold()
        self._unspent = True
        return self._in_thread(self.release)

    def extend(
        self,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        ttl: float | None = None,
    ) -> bool:
        """Reserve more money or time, for a long stream or another call.

        Args:
            more_usd: additional dollars. A float is rounded up to a millionth.
            usage: instead of dollars, additional usage.
            ttl: the hold's minimum remaining lifetime in seconds; None for 10 minutes.

        Returns:
            True, since a refusal raises.

        Raises:
            BudgetRefused: it is over budget. The hold is unchanged; stop the work.
            RuntimeError: the block has not started.
            Unavailable: no response arrived. Repeating the same call extends only once.
            ValueError: nothing is given, or both `more_usd` and `usage`.
        """
        hold_id = self._held_hold()
        asked, before = (more_usd, None if usage is None else dict(usage), ttl), self._unanswered
        is_again = before is not None and before[0] == asked
        key = before[1] if before is not None and is_again else str(uuid.uuid4())
        self._unanswered = asked, key
        self._extended = self._extended or more_usd is not None or usage is not None
        try:
            hold = self._money.extend(hold_id, more_usd, usage=usage, ttl=ttl, key=key)
        except BudgetRefused:
            self._unanswered = None if is_again else before
            raise
        self._unanswered = None
        self._note_size(hold)
        return True

    async def extend_async(
        self,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        ttl: float | None = None,
    ) -> bool:
        """Async `extend`."""
        return await self._in_thread(partial(self.extend, more_usd, usage=usage, ttl=ttl))

    def defer(
        self,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Defer the billed service for all agents; see `Client.defer`."""
        return self._money.defer(self._service_id, seconds, until=until, reason=reason)

    async def defer_async(
        self,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Async `defer`."""
        return await self._in_thread(partial(self.defer, seconds, until=until, reason=reason))

    def defer_from(self, refused: object, reason: str | None = None) -> bool:
        """Defer the service for as long as the provider's Retry-After header asks.

        ::

            except openai.RateLimitError as error:
                spend.defer_from(error)
                raise

        A failure to defer is logged, not raised.

        Args:
            refused: a 429, 503 or 529 response, or its exception, from openai, anthropic, httpx,
                requests, aiohttp, urllib or botocore.
            reason: shown to users; None for the provider's message.

        Returns:
            Whether the service was deferred.
        """
        seconds = seconds_to_wait(refused)
        if seconds is None:
            return False
        seconds = min(seconds, _MAX_DEFER_SECONDS)
        try:
            until = self.defer(seconds, reason=reason or _words_of(refused))
        except DevartError as error:
            _log.warning("service %s was not deferred: %s", self._service_id, error)
            return False
        return until is not None

    async def defer_from_async(self, refused: object, reason: str | None = None) -> bool:
        """Async `defer_from`."""
        return await self._in_thread(partial(self.defer_from, refused, reason))

    def _note(self, hold: Hold) -> None:
        self._service_id = hold.service_id
        self._delegated_from = hold.delegated_from
        self._reason = hold.reason
        self._fallback_unnoticed = hold.delegated_from is not None
        self._note_size(hold)

    def _note_size(self, hold: Hold) -> None:
        self.held_usd = hold.held_usd
        self.most_usd = hold.most_usd
        self.remaining_usd = hold.remaining_usd

    def _held_hold(self) -> str:
        if self.hold_id is None:
            raise RuntimeError("nothing is reserved yet: call this inside the `with` block")
        return self.hold_id

    def _told(self, amount: Decimal | int | str | None, usage: Usage | None) -> _Cost:
        """Note what was spent, so that the end of the block knows it whatever happens."""
        self._unspent = False
        if (amount is None) == (usage is None):
            raise ValueError("amount or usage must be given, but not both")
        cost = exact_usd("amount", amount), units_of(usage)
        if not self._settled:
            self._cost = cost
        return cost

    def _settle(self, hold_id: str, cost: _Cost, settle: Settle | None = None) -> Settlement:
        with self._ending:
            if settle is None:
                settlement = self._money.settle(hold_id, cost[0], usage=cost[1])
            else:
                settlement = settle(hold_id, *cost)
            self._settled = True
        self.remaining_usd = settlement.remaining_usd
        return settlement

    def _leave_unentered(self) -> None:
        self._unspent = True
        try:
            self._end()
        finally:
            self._entry.undo()
            self._let_go()

    def _leave(self, error: BaseException | None) -> None:
        try:
            # An extended hold covers several calls, and the earlier ones were served.
            if error is not None and not self._extended and was_rejected(error):
                self._unspent = True
            self._end()
        finally:
            self._let_go()
        if self._fallback_unnoticed and not (self._unspent and self._cost is None):
            self._refuse_unnoticed_fallback(error)

    def _refuse_unnoticed_fallback(self, error: BaseException | None) -> None:
        """Fail the task permanently, since a retry would make the same call."""
        failure = TaskFailed(
            f"Service {self._delegated_from} is unavailable or over budget, so its fallback "
            f"{self._service_id} was charged, but the block never read spend.service_id. Call the "
            "service that spend.service_id names, or use sdk.gateway(), which switches by itself.",
            retryable=False,
        )
        if self._task is not None:
            self._task.attempt_state.interrupt(failure)
        if error is None:
            raise failure
        _log.error("%s", failure)

    def _end(self) -> None:
        # A child that was forked within the block leaves it as well, and knows nothing of the cost.
        if self.hold_id is None or self._process_id != os.getpid():
            return
        with self._ending:
            # A cost that was told counts, also after a release: another call was served.
            if self._settled or (self._released and self._cost is None):
                return
            if self._unspent and self._cost is None:
                self._give_back(self.hold_id)
            else:
                self._settle_at_last(self.hold_id)

    def _given_back(self, hold_id: str) -> bool:
        if self._money.release(hold_id):
            return True
        # Its time may be up, and what it held counts as spent by now.
        try:
            return self._money.settle(hold_id, 0).presumed
        except Conflict:
            return False

    def _give_back(self, hold_id: str) -> None:
        try:
            self._given_back(hold_id)
        except (DevartError, RuntimeError) as error:  # the latter by a client that is closed
            _log.warning(
                "could not release hold %s. Release it manually or settle it at 0, or it counts "
                "as spent: %s",
                hold_id,
                error,
            )

    def _settle_at_last(self, hold_id: str) -> None:
        cost = self._cost
        try:
            if cost is None or not self._settled_as_told(hold_id, cost):
                cost = (self._most(), None)
                self._money.settle(hold_id, cost[0])
        except Conflict as conflict:
            self._tell_of_conflict(hold_id, cost, conflict)
        except (DevartError, ValueError, RuntimeError) as error:
            self._settle_later(hold_id, cost, error)
        else:
            _log_late_settlement(hold_id, cost, reported=cost is self._cost)

    def _settle_later(self, hold_id: str, cost: _Cost | None, error: Exception) -> None:
        is_kept = cost not in (None, (None, None)) and isinstance(error, (Unavailable, ServerError))
        _log.error(
            "could not settle hold %s, %s (amount, usage: %s): %s",
            hold_id,
            "retrying until the client closes" if is_kept else "settle it manually",
            cost,
            error,
        )
        if is_kept and cost is not None:
            self._money.settle_later(hold_id, cost)

    def _settled_as_told(self, hold_id: str, cost: _Cost) -> bool:
        """Settle at what was told; False when that is no cost."""
        try:
            self._money.settle(hold_id, cost[0], usage=cost[1])
        except (InvalidArgument, TypeError, ValueError) as error:
            _log.warning("could not settle hold %s at the reported cost: %s", hold_id, error)
            return False
        return True

    def _tell_of_conflict(self, hold_id: str, cost: _Cost | None, conflict: Conflict) -> None:
        if self._cost is None:
            _log.info("hold %s was already settled: %s", hold_id, conflict)
            return
        _log.error(
            "hold %s was already settled at a different cost. Ask an admin to correct it "
            "(amount, usage: %s): %s",
            hold_id,
            cost,
            conflict,
        )

    def _most(self) -> Decimal | None:
        """Return what the block can have cost, as far as that was said."""
        if self._unanswered is not None and self.hold_id is not None:
            # As in `usd_of_claim`.
            self._note_size(self._money.extend(self.hold_id, ttl=1))
        if self.held_usd is None and self._task is not None and self.hold_id is not None:
            self.held_usd = usd_of_claim(self._money, self._task, self.hold_id)
        known = [usd for usd in (self.held_usd, self.most_usd) if usd is not None]
        return max(known, default=None)


def _log_late_settlement(hold_id: str, cost: _Cost, *, reported: bool) -> None:
    if reported:
        _log.warning("settled hold %s at the end of its block: amount %s, usage %s", hold_id, *cost)
        return
    _log.warning(
        "Charged the full estimate ($%s) of hold %s because settle() was not called or failed. "
        "Call release() if nothing was spent.",
        f"{(cost[0] or Decimal(0)).normalize():f}",
        hold_id,
    )


def _words_of(refused: object) -> str:
    return one_line(f"rate-limited by the provider: {text_of(refused)}")
