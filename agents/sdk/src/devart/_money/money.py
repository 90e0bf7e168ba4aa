"""The client's calls that set money aside, settle it, give it back, or charge at once."""

from __future__ import annotations

import math
import re
import uuid
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from datetime import datetime
from decimal import Decimal
from functools import partial
from operator import itemgetter
from typing import Any, cast
from urllib.parse import quote

from devart._core import arguments
from devart._core.errors import BudgetRefused, Forbidden, InvalidArgument, NotFound
from devart._core.logs import get_logger
from devart._core.models import Charge, Cost, Hold, Settlement, Task, TaskRecord, Units, parse_time
from devart._core.task_in_hand import NO_TASK, NoTask, forked_from_a_handler, task_in_hand
from devart._core.usd import estimated_usd, exact_usd
from devart._money.late_settlements import LateSettlements
from devart._money.spend import Spend
from devart._money.spend_entry import Entry
from devart._money.usage import Usage, at_known_prices
from devart._transport.calls import Calls
from devart._transport.transport import Patience

_log = get_logger("devart.money")

_KNOWS_NO_TASK = (
    "no current task in this thread or process, so the cost would be missing from its task. Pass "
    "task=task, start the thread with devart.TaskThreads or asyncio.to_thread, or pass "
    "task=devart.NO_TASK to bill no task"
)

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# For whoever waits while the client closes.
_QUICK_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=0.0)


class Money(Calls):
    """Holds, settlements and charges. A part of `Client`."""

    _late_settlements: LateSettlements
    _service_ids: dict[str, str]

    def spend(  # noqa: PLR0913 - as many as there are ways to say how much
        self,
        service_id: str | None = None,
        *,
        estimate: Decimal | int | str | float | None = None,
        units: Units | None = None,
        most: Units | None = None,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        ttl: float | None = None,
        ask: bool = True,
    ) -> Spend:
        """Reserve money for a `with` block, to meter a paid call by hand; see `Spend`.

        For OpenAI and Anthropic calls, `gateway` does this for you.

        A task with a service and an estimate is claimed with a hold. The first block on that
        service uses the hold, or replaces it if the block has its own estimate. With no hold and no
        estimate, the API reserves the service's recent cost per call, or refuses with
        `no_estimate`.

        Args:
            service_id: the service's name or id; None for the task's service.
            estimate: dollars to reserve. A float is rounded up to a millionth.
            units: instead of `estimate`, the maximum usage, such as `{"input_token": 4000,
                "output_token": 1000}`.
            most: the maximum usage, beside a lower `estimate`. The estimate is reserved, and the
                maximum is charged if the process dies before settling.
            task: the task to bill; None for the running handler's task, `NO_TASK` for none.
            idempotency_key: reuses a hold that an earlier block reserved but did not use. If its
                call may have been sent, a new hold is reserved.
            ttl: seconds until the hold expires, up to 30 days; None for 10 minutes. An expired hold
                counts as spent until it is settled.
            ask: with True, a task that is over budget waits for approval. With False it keeps
                running and can try a smaller amount.

        Raises:
            RuntimeError: the agent is running, but this thread or process has no current task.
            TypeError, ValueError: an argument is invalid, both `estimate` and `units` are given,
                `most` lacks an estimate, or there is no service.
        """
        if estimate is not None and units is not None:
            raise ValueError("estimate or units must be given, not both")
        if most is not None and estimate is None:
            raise ValueError(
                "most must be given with an estimate; to reserve by usage, pass units alone"
            )
        arguments.idempotency_key("idempotency_key", idempotency_key)
        if ttl is not None:
            arguments.seconds("ttl", ttl)
        paid_for = self._paid_for(task)
        service_id = service_id or (paid_for.service_id if paid_for else None)
        if service_id is None:
            raise ValueError("service_id must be given, because the task has no service")
        service_id = self._as_in_task(service_id, paid_for)
        named = paid_for or NO_TASK
        reserve: Callable[..., Hold] | None = None
        if estimate is not None or units is not None:
            amount = estimated_usd("estimate", estimate)
            units = units or most
            reserve = partial(self.reserve, service_id, amount, units=units, task=named, ttl=ttl)
        elif paid_for is None or not paid_for.holds_money_for(service_id):
            reserve = partial(self.reserve, service_id, task=named, ttl=ttl)
        if reserve is not None and paid_for is None and not isinstance(task, NoTask):
            reserve = partial(self._reserve_unnamed, reserve)
        entry = Entry(self, service_id, paid_for, reserve, most=most, key=idempotency_key, ask=ask)
        return Spend(entry, self._in_thread, self._in_use)

    def _as_in_task(self, service: str, task: Task | None) -> str:
        """Return the id for a service's name if the task has a service to compare it with."""
        if task is None or task.service_id in (None, service) or _UUID.fullmatch(str(service)):
            return service
        if service not in self._service_ids:
            path = f"/api/services/{quote(arguments.identifier('service_id', service), safe='')}"
            try:
                self._service_ids[service] = self._call("GET", path, None, read=itemgetter("id"))
            except (Forbidden, InvalidArgument, NotFound):
                return service  # the reservation reports what is wrong
        return self._service_ids[service]

    def _reserve_unnamed(self, reserve: Callable[..., Hold], **terms: Any) -> Hold:
        self._check_unnamed()
        return reserve(**terms)

    def _paid_for(self, task: Task | NoTask | None) -> Task | None:
        if isinstance(task, NoTask):
            return None
        task = task or task_in_hand()
        if task is None and (self._works() or forked_from_a_handler()):
            raise RuntimeError(_KNOWS_NO_TASK)
        return task

    def _check_unnamed(self) -> None:
        if self._works_by_another_client():
            raise RuntimeError(_KNOWS_NO_TASK)

    def _paid_for_now(self, task: Task | NoTask | None) -> Task | None:
        """Return what `_paid_for` does, for a call that is made at once."""
        paid_for = self._paid_for(task)
        if paid_for is None and not isinstance(task, NoTask):
            self._check_unnamed()
        return paid_for

    def reserve(  # noqa: PLR0913 - as many as a reservation has terms
        self,
        service_id: str,
        estimate_usd: Decimal | int | str | None = None,
        *,
        units: Units | None = None,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        ttl: float | None = None,
        ask: bool = True,
        dispatched: bool = True,
    ) -> Hold:
        """Reserve money, to settle or release it yourself. `spend` does both for you.

        A dispatched hold that expires unsettled counts as spent.

        Args:
            service_id: the service's name or id.
            estimate_usd: dollars to reserve; a float is refused. Without it and `units`, the
                service's recent cost per call.
            units: the maximum usage. Beside `estimate_usd` it is what `most` is to `spend`.
            task: as for `spend`.
            idempotency_key: two calls with the same key reserve once.
            ttl: seconds until the hold expires, up to 30 days; None for 10 minutes.
            ask: as for `spend`.
            dispatched: False if the call is not sent until `mark_dispatched`.

        Raises:
            BudgetRefused: it is over budget, or a unit has no price. If `task_status` is set, the
                task's lease has ended.
            Conflict: the key was used for another reservation.
            Forbidden, LeaseLost: this agent is not running the task.
            NotFound: the service does not exist.
            RuntimeError: as for `spend`.
        """
        paid_for = self._paid_for_now(task)
        body = {
            "service_id": arguments.identifier("service_id", service_id),
            "estimate_usd": exact_usd("estimate_usd", estimate_usd),
            "usage": None if units is None else dict(units),
            "task_id": paid_for.id if paid_for else None,
            "lease_token": paid_for.lease_token if paid_for else None,
            "idempotency_key": arguments.idempotency_key("idempotency_key", idempotency_key),
            "ttl_seconds": None if ttl is None else math.ceil(arguments.seconds("ttl", ttl)),
            "ask": ask,
        }
        if not arguments.flag("dispatched", dispatched):
            body["dispatched"] = False
        try:
            return self._dispatch(body)
        except BudgetRefused as refusal:
            refusal.service_id = self._as_in_task(service_id, paid_for)
            if paid_for is not None and refusal.task_status is not None:
                paid_for.reported = True
                paid_for.attempt_state.note_reported()
            raise

    def _dispatch(self, body: dict[str, Any]) -> Hold:
        # The key in the body remembers holds only. That of the request makes a lost refusal be
        # found again, too: asked again, it would be another answer, since the task waits by then.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        path, read = "/api/tasks/dispatch", Hold.from_json
        return cast(Hold, self._call("POST", path, body, headers=headers, read=read))

    def settle(
        self,
        hold_id: str,
        amount_usd: Decimal | int | str | None = None,
        *,
        usage: Usage | None = None,
    ) -> Settlement:
        """Replace a hold by the actual cost, even above the hold or after it expired.

        Settling again at the same cost has no effect.

        Args:
            hold_id: from `reserve`, or a task's `hold_id`.
            amount_usd: dollars, with up to six decimals. A float is refused.
            usage: instead of dollars, the usage; see `Spend.settle`.

        Raises:
            Conflict: the hold was settled at another cost.
            Forbidden, NotFound: the hold is another agent's or does not exist.
            InvalidArgument: a unit has no price, or the cost is implausibly high.
            TypeError, ValueError: the amount is invalid, or not exactly one of `amount_usd` and
                `usage` is given.
        """
        return self._settle(hold_id, amount_usd, usage)

    def _settle(
        self,
        hold_id: str,
        amount_usd: Decimal | int | str | None,
        usage: Usage | None,
        patience: Patience | None = None,
    ) -> Settlement:
        if (amount_usd is None) == (usage is None):
            raise ValueError("amount_usd or usage must be given, but not both")
        path, amount = _charge_path(hold_id, "settle"), exact_usd("amount_usd", amount_usd)

        def send(units: Units | None) -> Settlement:
            body = {"amount_usd": amount, "usage": units}
            return cast(
                Settlement, self._call("POST", path, body, patience, read=Settlement.from_json)
            )

        return at_known_prices(send, usage)

    def settle_later(self, hold_id: str, cost: Cost) -> None:
        """Settle a hold in the background once the API responds again.

        Closing the client makes one last attempt and logs an error if it fails.
        """
        self._late_settlements.add(hold_id, cost)

    def _settle_late(self, hold_id: str, cost: Cost, quickly: bool) -> None:
        patience = _QUICK_PATIENCE if quickly else None
        self._settle(hold_id, cost[0], cost[1], patience)

    def release(self, hold_id: str) -> bool:
        """Release a hold. Return False if it was already settled, released or expired.

        Raises:
            Forbidden, NotFound: the hold is another agent's or does not exist.
        """
        return bool(self._call("POST", _charge_path(hold_id, "release"), {}, read=_released))

    def release_unused(self, hold_id: str) -> bool:
        """Release a hold unless it was dispatched. Return whether it was released.

        Raises:
            BudgetRefused: a stop or pause applies.
            Forbidden, NotFound: the hold is another agent's or does not exist.
        """
        path = _charge_path(hold_id, "release")
        return bool(self._call("POST", path, {"unused": True}, read=_released))

    def mark_dispatched(
        self, hold_id: str, task: Task | None = None, *, key: str | None = None
    ) -> bool:
        """Record that a hold's call is being sent, so that the hold counts as spent if it expires.

        Args:
            hold_id: a task's `hold_id`.
            task: if given, its lease must be current.
            key: if given, identifies the call, which must be the first to use this hold.

        Returns:
            True if the call may be sent; False if the hold has ended or belongs to another call.

        Raises:
            Forbidden, NotFound: the hold is another agent's or does not exist.
            LeaseLost: the task's lease was lost.
        """
        body: dict[str, Any] = {"lease_token": task.lease_token if task else None}
        headers = None
        if arguments.idempotency_key("key", key) is not None:
            body["first"] = True
            headers = {"Idempotency-Key": f"dispatched-{key}"}
        path = _charge_path(hold_id, "dispatched")
        return bool(self._call("POST", path, body, headers=headers, read=_dispatched))

    def extend(
        self,
        hold_id: str,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        most: Units | None = None,
        ttl: float | None = None,
        key: str | None = None,
    ) -> Hold:
        """Increase an open hold and extend its lifetime. A refusal leaves it unchanged.

        Args:
            hold_id: from `reserve`, or a task's `hold_id`.
            more_usd: additional dollars. A float is rounded up to a millionth.
            usage: instead of dollars, additional usage at the hold's prices.
            most: beside `more_usd`, which can be 0, the additional maximum usage. For a task's hold
                that is not dispatched yet, the total maximum.
            ttl: its minimum remaining lifetime in seconds; None for 10 minutes.
            key: an idempotency key; None for a new one.

        Returns:
            The updated hold.

        Raises:
            BudgetRefused: it is over budget, or the hold cannot grow (`hold_over`, `reserve_anew`).
            Forbidden, NotFound: the hold is another agent's or does not exist.
            ValueError: nothing is given, both `more_usd` and `usage`, or `most` without `more_usd`.
        """
        if more_usd is not None and usage is not None:
            raise ValueError("more_usd or usage must be given, not both")
        if most is not None and more_usd is None:
            raise ValueError(
                "most must be given with more_usd; to reserve by usage, pass usage alone"
            )
        usage = usage if most is None else most
        if more_usd is None and usage is None and ttl is None:
            raise ValueError("more_usd, usage or ttl must be given")
        body = {
            "more_usd": estimated_usd("more_usd", more_usd),
            "usage": None if usage is None else dict(usage),
            "ttl_seconds": None if ttl is None else math.ceil(arguments.seconds("ttl", ttl)),
        }
        # A lost answer is asked for again: it must not widen twice.
        key = arguments.idempotency_key("key", key)
        headers = {"Idempotency-Key": key or str(uuid.uuid4())}
        path, read = _charge_path(hold_id, "extend"), Hold.from_json
        return cast(Hold, self._call("POST", path, body, headers=headers, read=read))

    def defer(
        self,
        service_id: str,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Defer a rate-limited service for all agents: no claims and no holds until the time is up.

        An agent can only lengthen a deferral. `Spend.defer_from` reads the time from a response.

        Args:
            service_id: the name or id of a service for which this agent has a task or a hold.
            seconds: the duration.
            until: instead of `seconds`, the end, with a time zone.
            reason: shown to users.

        Returns:
            The end of the deferral; None if it has ended.

        Raises:
            Forbidden: this agent does not use the service.
            InvalidArgument: the duration is above the configured maximum.
            NotFound: the service does not exist.
            TypeError, ValueError: not exactly one valid `seconds` or `until` is given.
        """
        if (seconds is None) == (until is None):
            raise ValueError("seconds or until must be given, but not both")
        body: dict[str, Any] = {} if reason is None else {"reason": reason}
        if seconds is not None:
            body["seconds"] = math.ceil(arguments.seconds("seconds", seconds))
        else:
            body["until"] = arguments.moment("until", until)
        service_id = arguments.identifier("service_id", service_id)
        path = f"/api/services/{quote(service_id, safe='')}/defer"
        return cast("datetime | None", self._call("POST", path, body, read=_deferred_until))

    def charge(
        self,
        service_id: str,
        amount_usd: Decimal | int | str,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        *,
        spent: bool = True,
    ) -> Charge:
        """Record money that was already spent. To check the budget first, use `spend`.

        No budget refuses the charge, even after the task has ended. A charge that exceeds the
        budget suspends the service.

        Args:
            service_id: the service's name or id.
            amount_usd: dollars, with up to six decimals. A float is refused.
            task: as for `spend`. Without a current task it is billed to none, with a warning.
            idempotency_key: two calls with the same key charge once; None for a new key.
            spent: False if the money is about to be spent at a known price. Then the budget can
                refuse it, or a fallback can be charged.

        Raises:
            BudgetRefused: `spent` is False and the charge is over budget.
            Forbidden: this agent never ran the task, or `spent` is False and it is not running it
                now.
            InvalidArgument: the amount is implausibly high.
            NotFound: the service does not exist.
            TypeError, ValueError: the amount is invalid.
        """
        paid_for = self._charged_for(task, service_id, spent=arguments.flag("spent", spent))
        key = arguments.idempotency_key("idempotency_key", idempotency_key) or str(uuid.uuid4())
        body: dict[str, Any] = {
            "amount_usd": exact_usd("amount_usd", amount_usd),
            "task_id": paid_for.id if paid_for else None,
            "idempotency_key": key,
        }
        if not spent:
            body["spent"] = False
        service_id = arguments.identifier("service_id", service_id)
        path = f"/api/services/{quote(service_id, safe='')}/charges"
        try:
            return cast(Charge, self._call("POST", path, body, read=Charge.from_json))
        except BudgetRefused as refusal:
            refusal.service_id = service_id
            raise

    def _charged_for(
        self, task: Task | NoTask | None, service_id: object, *, spent: bool
    ) -> Task | None:
        try:
            return self._paid_for_now(task)
        except RuntimeError as problem:
            if not spent:
                raise
            _log.warning("charged service %s without a task: %s", service_id, problem)
            return None

    def task(self, task_id: str) -> TaskRecord:
        """Read a task; see `Client.task`."""
        raise NotImplementedError

    def _works(self) -> bool:
        """Whether this agent consumes, here or in a process that this one was started by."""
        raise NotImplementedError

    def _works_by_another_client(self) -> bool:
        """Whether this agent consumes here by a client with another key, or another URL."""
        raise NotImplementedError

    def _in_use(self) -> AbstractContextManager[object]:
        """Keep the connections open for the length of a block, also when the client is closed."""
        raise NotImplementedError


def _charge_path(hold_id: str, action: str) -> str:
    return f"/api/charges/{quote(arguments.identifier('hold_id', hold_id), safe='')}/{action}"


def _released(answer: Mapping[str, Any]) -> bool:
    return bool(answer["released"])


def _dispatched(answer: Mapping[str, Any]) -> bool:
    return bool(answer["dispatched"])


def _deferred_until(answer: Mapping[str, Any] | None) -> datetime | None:
    until = (answer or {}).get("deferred_until")
    return None if until is None else parse_time(until)
