"""How a block comes by its money: a hold of its own, or the one that came with the task."""

from __future__ import annotations

import threading
import uuid
from collections.abc import Callable
from decimal import Decimal

from devart._core.agent_api import MoneyApi
from devart._core.errors import BudgetRefused, Conflict, DevartError
from devart._core.logs import get_logger
from devart._core.models import Hold, Task, Units

_log = get_logger("devart.spend")

# A claim's hold lasts as long as its lease. What takes its place ends with the task as well.
_DAY_SECONDS = 86_400


class Entry:
    """The way into one `spend` block. Made by `Client.spend`.

    Nothing is given away before what takes its place is there, and no block runs without money, nor
    with money with which another's call went out: nobody may ever say what that one cost.

    Args:
        money: the client.
        service_id: the service that is asked for.
        task: the task the money is for.
        reserve: sets money aside for this block; None to use what came with the task.
        most: what the call can use at most, where `reserve` sets less aside than that costs.
        key: names the spending.
        ask: whether a task that is refused waits for budget.
    """

    def __init__(
        self,
        money: MoneyApi,
        service_id: str,
        task: Task | None,
        reserve: Callable[..., Hold] | None = None,
        *,
        most: Units | None = None,
        key: str | None = None,
        ask: bool = True,
    ) -> None:
        self.money = money
        self.service_id = service_id
        self.task = task
        self._reserve_money = reserve
        self._most = most
        self._key = key
        self._ask = ask
        self._claimed: str | None = None
        self._claimed_is_over = False
        self._lock = threading.Lock()
        self._is_given_up = False
        # Set when the task has back what a block took that did not begin.
        self._is_undone = threading.Event()

    def enter(self) -> tuple[str, Hold | None]:
        """Return the hold of this block, and what is known of it unless it came with the task.

        Raises:
            BudgetRefused: nothing is held for the block, and what came with the task still is.
            RuntimeError: another block has what came with the task.
        """
        try:
            return self._enter()
        except BaseException:
            if self.task is not None and self._claimed is not None and not self._claimed_is_over:
                self.task.put_hold_back(self._claimed)
            self._is_undone.set()
            raise

    def give_up(self) -> None:
        """Say that nobody waits for `enter` any more, which may go on in its thread.

        What it took of the task's comes back, and the next block waits for that.
        """
        with self._lock:
            self._is_given_up = True
            if self.task is not None and self._claimed is not None:
                self.task.claimed_hold.expect(self._is_undone)

    def undo(self) -> None:
        """Set aside for the task again what came with it: the block that had it did not begin."""
        try:
            if self.task is not None and self._claimed is not None:
                self._set_aside_again(self.task)
        finally:
            self._is_undone.set()

    def _set_aside_again(self, task: Task) -> None:
        if task.lease_lost.is_set() or task.reported:
            return
        try:
            hold = self.money.reserve(
                self.service_id,
                self._own_usd(),
                task=task,
                ttl=_DAY_SECONDS,
                ask=False,
                dispatched=False,
            )
        except DevartError as error:
            _log.warning("could not reserve the estimate of task %s again: %s", task.id, error)
        else:
            task.put_hold_back(hold.hold_id)

    def _enter(self) -> tuple[str, Hold | None]:
        claimed = None if self.task is None else self.task.take_hold(self.service_id)
        with self._lock:
            self._claimed = claimed
            if self._is_given_up:
                raise RuntimeError("the block was cancelled before it began")
        if claimed is not None:
            return self._enter_with(claimed)
        if self._reserve_money is None:
            raise RuntimeError("another spend block already uses the task's hold: pass an estimate")
        return self._reserved()

    def _enter_with(self, claimed: str) -> tuple[str, Hold | None]:
        if self._reserve_money is None:
            if self._begins_with(claimed):
                return claimed, None
            raise Conflict(
                "the task's hold has ended or is used by another process: pass an estimate",
                code="hold_over",
            )
        try:
            hold = self._reserve(ask=False)
        except BudgetRefused as refusal:
            if refusal.deferred or refusal.stopped or refusal.code == "price_unknown":
                # It is not about too little money: no call is to go out.
                raise
            return self._widened(claimed, refusal)
        return self._instead_of(claimed, hold)

    def _reserve(self, *, ask: bool) -> Hold:
        """Set money aside, or find what an earlier block with this key left behind unused."""
        assert self._reserve_money is not None
        hold = None if self._key is None else self._left_behind(self._key, ask=ask)
        return hold or self._reserve_money(ask=ask)

    def _left_behind(self, key: str, *, ask: bool) -> Hold | None:
        """Return the hold of a key, which is made if need be; None when it is not for this call."""
        assert self._reserve_money is not None
        try:
            hold = self._reserve_money(idempotency_key=key, ask=ask, dispatched=False)
        except Conflict as conflict:
            if conflict.code != "duplicate":
                raise
            _log.info("the idempotency key belongs to another reservation, reserving a new hold")
            return None
        if self.money.mark_dispatched(hold.hold_id, key=str(uuid.uuid4())):
            return hold
        _log.info(
            "hold %s of this idempotency key has ended or is in use, reserving a new one",
            hold.hold_id,
        )
        return None

    def _begins_with(self, claimed: str) -> bool:
        """Say that the call goes out with what came with the task; return whether it may."""
        assert self.task is not None
        # The same again for a next block of this process, should the answer get lost for good.
        key = f"{claimed}-{self.task.claimed_hold.call_key}"
        may_begin = self.money.mark_dispatched(claimed, self.task, key=key)
        self._claimed_is_over = not may_begin
        return may_begin

    def _instead_of(self, claimed: str, hold: Hold) -> tuple[str, Hold]:
        try:
            # Another process may have a copy of the task, and be at work with its money. In one
            # step: who is killed in between would have spent it. The other way is for after a block
            # that said its call goes out and had no answer.
            if not self.money.release_unused(claimed) and self._begins_with(claimed):
                self.money.release(claimed)
        except DevartError as error:
            _log.warning(
                "could not release hold %s. Release it manually, or it may count as spent: %s",
                claimed,
                error,
            )
        self._claimed_is_over = True
        return _known(hold)

    def _widened(self, claimed: str, refusal: BudgetRefused) -> tuple[str, Hold | None]:
        """Use what came with the task, widened where that is needed: beside it there is no room."""
        own, needed = self._own_usd(), refusal.needed_usd
        if own is None or needed is None:
            return self._asked_for(claimed, refusal)
        if needed <= own and self._most is None:
            return (claimed, None) if self._begins_with(claimed) else self._reserved()
        assert self.task is not None
        # Also when the answer gets lost.
        self.task.claimed_hold.may_be_wider = True
        try:
            hold = self.money.extend(claimed, max(needed - own, Decimal(0)), most=self._most)
        except BudgetRefused as last:
            if last.code == "price_unknown":
                # By the prices of when the task was claimed. More money would not help.
                raise
            return self._asked_for(claimed, last)
        return _known(hold) if self._begins_with(claimed) else self._reserved()

    def _reserved(self) -> tuple[str, Hold]:
        return _known(self._reserve(ask=self._ask))

    def _own_usd(self) -> Decimal | None:
        try:
            if self.task is None or self._claimed is None:
                return None
            return usd_of_claim(self.money, self.task, self._claimed)
        except DevartError as error:
            _log.info("could not read the amount of the task's hold: %s", error)
            return None

    def _asked_for(self, claimed: str, refusal: BudgetRefused) -> tuple[str, Hold]:
        """Ask people, if that is wanted; there may be room again by now."""
        if not self._ask:
            raise refusal
        return self._instead_of(claimed, self._reserve(ask=True))


def usd_of_claim(money: MoneyApi, task: Task, hold_id: str) -> Decimal | None:
    """Return how many US dollars are held under the open hold that came with a task.

    It is the task's estimate, less what steps have cost that earlier attempts saved, unless it was
    widened.
    """
    if task.attempt == 1 and not task.claimed_hold.may_be_wider:
        return money.task(task.id).estimated_cost_usd
    # Asked to last for a second at least, it stays as it is, and the answer says what it is.
    return money.extend(hold_id, ttl=1).held_usd


def _known(hold: Hold) -> tuple[str, Hold]:
    return hold.hold_id, hold
