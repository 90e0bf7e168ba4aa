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
    """A block in which money is spent. Made by `Client.spend`.

    ::

        with client.spend(service_id, estimate="0.05") as spend:
            answer = call_the_model()
            used = {"input_token": answer.input_tokens, "output_token": answer.output_tokens}
            spend.settle(usage=used)

    - Entering sets the money aside, or raises `BudgetRefused`: then nothing was held, and the block
      does not run. From here on the call counts as one that goes out: should this program die, what
      is held counts as spent.
    - `settle` records what it really cost, more than was held as well. Call it as soon as that is
      known.
    - A block that ends without `settle` is settled at what was held, or at the most that it can
      have cost where `most` said that, with a warning in the log, however it ends: by an exception,
      by being cancelled, or as a generator that nobody reads to its end. A call may have gone out
      and be billed, and nobody said that it was less. So is a block whose `settle` was refused.
    - `release` says that nothing was spent, such as by a call that the provider refused; so does a
      settlement of 0.
    - `extend` sets more aside, when work takes more than was thought.
    - `defer_from` has a provider left alone that asked for that.
    - Lost answers are asked for again; nothing is held or charged twice. What cannot be settled
      because the API is away for long is an error in the log with all that is needed to settle it
      by hand, and is tried again in the background until the client closes. Meanwhile the hold ends
      by itself, what it held counts as spent, and the late settlement replaces that.

    In a coroutine use `async with` and `await spend.settle_async(...)`, which do not block the
    event loop. Each runs to its end in a thread, also when the coroutine is cancelled meanwhile;
    what was set aside for one that was cancelled before its block is given back there.

    Attributes:
        service_id: the service that was asked for; within the block the one that is billed, a
            substitute maybe.
        delegated_from: the service that was asked for, when a substitute is billed.
        reason: why a substitute is billed.
        hold_id: the hold; None before the block.
        held_usd: US dollars set aside; None before the block, and for money that came with the
            task.
        most_usd: US dollars that the call can come to, where that is more.
        remaining_usd: US dollars left of the tightest limit; None when nothing limits or before it
            is known.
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
            raise RuntimeError("a spend is one block: make another")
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
        """Record what was spent: the truth, above what was held as well.

        Settling again with the same cost changes nothing and is answered the same.

        Args:
            amount: US dollars, exact, with at most six decimals. A float is refused.
            usage: instead of dollars, what was used, at the prices that were in force when the
                block began.

        Raises:
            Conflict: it was settled with another cost.
            InvalidArgument: a unit has no price, or an amount is negative.
            RuntimeError: the block has not begun.
            TypeError, ValueError: `amount` is a float, or not a number.
            ValueError: not exactly one of `amount` and `usage` is given.
        """
        hold_id = self._held_hold()
        return self._settle(hold_id, self._told(amount, usage))

    def settle_async(
        self, amount: Decimal | int | str | None = None, *, usage: Usage | None = None
    ) -> Coroutine[Any, Any, Settlement]:
        """Do as `settle`, without blocking the event loop; to be awaited.

        The cost counts from the call on, whether the awaiting is cancelled or never begins.
        """
        hold_id = self._held_hold()
        cost = self._told(amount, usage)
        return self._in_thread(partial(self._settle, hold_id, cost))

    def settle_by(
        self,
        settle: Settle,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement:
        """Record what was spent by another call than `settle`'s, which does more at once.

        `Step.save` does so. `settle` takes the hold and the cost; for the rest see `settle`.
        """
        hold_id = self._held_hold()
        return self._settle(hold_id, self._told(amount, usage), settle)

    def tell(
        self, amount: Decimal | int | str | None = None, *, usage: Usage | None = None
    ) -> None:
        """Note what was spent: the end of the block settles it, unless something does before."""
        self._held_hold()
        self._told(amount, usage)

    def release(self) -> bool:
        """Say that nothing was spent, and give the money back.

        Such as when the provider refused the call, or none was made. A cost that was told by
        `settle` counts all the same.

        Returns:
            Whether money was given back; False when it was settled or released before, or its cost
            was told.

        Raises:
            RuntimeError: the block has not begun.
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
        """Do as `release`, without blocking the event loop; to be awaited.

        Nothing was spent from the call on, whether the awaiting is cancelled or never begins.
        """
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
        """Set more aside, and let the hold last longer: for a stream, or for the next call.

        Args:
            more_usd: US dollars, beside those that are held. A float is rounded up to a millionth.
            usage: instead of dollars, what more is going to be used.
            ttl: for how many seconds from now it lasts at least; None for 10 minutes.

        Returns:
            Whether it was extended; False when the API does not know of this yet. What is settled
            above the hold is charged all the same.

        Raises:
            BudgetRefused: there is no room for more. The hold stays as it is; end the work here.
            RuntimeError: the block has not begun.
            Unavailable: there was no answer. Asked for the same again, it is not extended twice.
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
        if hold is None:
            return False
        self._note_size(hold)
        return True

    async def extend_async(
        self,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        ttl: float | None = None,
    ) -> bool:
        """Do as `extend`, without blocking the event loop."""
        return await self._in_thread(partial(self.extend, more_usd, usage=usage, ttl=ttl))

    def defer(
        self,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Have the service that is billed left alone for a while, by all agents.

        See `Client.defer`.
        """
        return self._money.defer(self._service_id, seconds, until=until, reason=reason)

    async def defer_async(
        self,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Do as `defer`, without blocking the event loop."""
        return await self._in_thread(partial(self.defer, seconds, until=until, reason=reason))

    def defer_from(self, refused: object, reason: str | None = None) -> bool:
        """Have the service left alone for as long as its provider asks for.

        ::

            except openai.RateLimitError as error:
                spend.defer_from(error)
                spend.release()
                raise

        Whatever goes wrong here is a line in the log: the provider's refusal is what counts.

        Args:
            refused: the provider's response, or the exception that its client raised: a status of
                429, 503 or 529, with Retry-After in seconds or as a date, or with retry-after-ms.
                httpx, requests, aiohttp, urllib, botocore and the SDKs of OpenAI and Anthropic
                give one.
            reason: why, for people; None for the provider's words.

        Returns:
            Whether the service is left alone; False when the provider did not ask for it as well.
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
        """Do as `defer_from`, without blocking the event loop."""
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
            raise RuntimeError("nothing is set aside: settle within the block")
        return self.hold_id

    def _told(self, amount: Decimal | int | str | None, usage: Usage | None) -> _Cost:
        """Note what was spent, so that the end of the block knows it whatever happens."""
        self._unspent = False
        if (amount is None) == (usage is None):
            raise ValueError("amount or usage must be given, and only one of them")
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
            _log.warning(
                "Billed fallback service %s instead of %s, but the handler never read "
                "spend.service_id or spend.delegated_from. If it called the requested model, that "
                "call was booked at the fallback's price. Choose the model by spend.service_id, or "
                "use sdk.gateway(task), which calls the fallback itself.",
                self._service_id,
                self._delegated_from,
            )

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
                "hold %s was not given back, although nothing was spent: release it by hand, or "
                "settle it at 0, or what it holds counts as spent: %s",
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
            _log.warning(
                "hold %s was settled at the end of its block, not in it: amount %s, usage %s",
                hold_id,
                *cost,
            )

    def _settle_later(self, hold_id: str, cost: _Cost | None, error: Exception) -> None:
        is_kept = cost not in (None, (None, None)) and isinstance(error, (Unavailable, ServerError))
        _log.error(
            "hold %s was not settled, %s (amount, usage: %s): %s",
            hold_id,
            "it is tried again until the client closes" if is_kept else "do it by hand",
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
            _log.warning("hold %s cannot be settled as it was told: %s", hold_id, error)
            return False
        return True

    def _tell_of_conflict(self, hold_id: str, cost: _Cost | None, conflict: Conflict) -> None:
        if self._cost is None:
            _log.info("hold %s is settled: %s", hold_id, conflict)
            return
        _log.error(
            "hold %s was settled at another cost than this block told, have it corrected (amount, "
            "usage: %s): %s",
            hold_id,
            cost,
            conflict,
        )

    def _most(self) -> Decimal | None:
        """Return what the block can have cost, as far as that was said."""
        if self._unanswered is not None and self.hold_id is not None:
            # As in `usd_of_claim`.
            hold = self._money.extend(self.hold_id, ttl=1)
            if hold is not None:
                self._note_size(hold)
        if self.held_usd is None and self._task is not None and self.hold_id is not None:
            self.held_usd = usd_of_claim(self._money, self._task, self.hold_id)
        known = [usd for usd in (self.held_usd, self.most_usd) if usd is not None]
        return max(known, default=None)


def _words_of(refused: object) -> str:
    return one_line(f"asked for by its provider: {text_of(refused)}")
