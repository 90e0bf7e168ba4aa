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
from devart._core.errors import BudgetRefused, DevartError, Forbidden, InvalidArgument, NotFound
from devart._core.logs import get_logger
from devart._core.models import Charge, Cost, Hold, Settlement, Task, TaskRecord, Units, parse_time
from devart._core.task_in_hand import NO_TASK, NoTask, forked_from_a_handler, task_in_hand
from devart._core.usd import estimated_usd, exact_usd
from devart._money.late_settlements import LateSettlements
from devart._money.spend import Spend
from devart._money.spend_entry import Entry
from devart._money.usage import Usage, at_known_prices
from devart._transport.calls import Calls
from devart._transport.newer_api import NewerApi
from devart._transport.transport import Patience

_log = get_logger("devart.money")

_KNOWS_NO_TASK = (
    "an agent is at work, and this thread or process knows of no task: name it (task=task), start "
    "such threads with devart.TaskThreads or asyncio.to_thread, or say that the money is for none "
    "of them (task=devart.NO_TASK)"
)

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# For whoever waits while the client closes.
_QUICK_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=0.0)


class Money(Calls):
    """What an agent may do with money. A part of `Client`."""

    _newer_api: NewerApi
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
        """Set money aside for the length of a block in which it is spent.

        See `Spend` for the whole of it.

        Nothing is asked for before the block begins. A task that names a service and an estimate
        comes with its money set aside: for this service, a block without an estimate uses that, and
        one with an estimate takes its place. Either way the money is not set aside twice, and one
        block gets it. An estimate that is refused leaves it to the next block.

        Without any of these, what is set aside is what such calls of this service have cost, as the
        API knows it; entering is refused, with the code `no_estimate`, where it does not know it.

        Args:
            service_id: the service's name or id; None for the service of the task.
            estimate: US dollars to set aside: as much as the call can cost, unless `most` says
                that. A float is rounded up to a millionth, as it is only an estimate.
            units: instead of an estimate, what the call can use at most, such as the tokens that go
                in and the limit that it sets for those that come out, at the service's prices.
            most: the same beside an estimate of what is likely. That is held, and what `most` costs
                counts as spent when this program dies before it can say what the call cost.
            task: the task the money is for; None for the task in hand, where a handler is running,
                and `NO_TASK` for none.
            idempotency_key: names this spending, so that repeating it finds what an earlier block
                set aside and did not begin with, such as one of a process that died meanwhile.
                Where a call may have gone out, another hold is made: each call is paid for. Lost
                answers are asked for again in any case.
            ttl: seconds until the hold ends by itself, rounded up, at most 30 days; None for 10
                minutes. From then on what is held counts as spent, until the real cost is settled.
            ask: with True, a refused task waits for budget and people are asked. With False it
                stays with this agent, which may try a smaller amount.

        Raises:
            RuntimeError: no task is named, and this thread or process knows of none while this
                agent consumes: the cost would be missing from its task.
            TypeError, ValueError: `estimate` is not a number.
            ValueError: both `estimate` and `units` are given, or `most` without an estimate; or no
                service is named. On entering: neither is given, and the API estimates nothing yet.
        """
        if estimate is not None and units is not None:
            raise ValueError("estimate or units must be given, not both")
        if most is not None and estimate is None:
            raise ValueError("most must be given with an estimate: units alone are held")
        arguments.idempotency_key("idempotency_key", idempotency_key)
        if ttl is not None:
            arguments.seconds("ttl", ttl)
        paid_for = self._paid_for(task)
        service_id = service_id or (paid_for.service_id if paid_for else None)
        if service_id is None:
            raise ValueError("service_id must be given: there is no task that names one")
        service_id = self._as_in_task(service_id, paid_for)
        named = paid_for or NO_TASK
        reserve: Callable[..., Hold] | None = None
        if estimate is not None or units is not None:
            amount = estimated_usd("estimate", estimate)
            units = units or most
            reserve = partial(self.reserve, service_id, amount, units=units, task=named, ttl=ttl)
        elif paid_for is None or not paid_for.holds_money_for(service_id):
            reserve = partial(self._reserve_as_usual, service_id, task=named, ttl=ttl)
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

    def _reserve_as_usual(self, service_id: str, **terms: Any) -> Hold:
        """Set aside what such calls usually cost, which the API knows; `terms` as for `reserve`."""
        try:
            return self.reserve(service_id, **terms)
        except InvalidArgument as refusal:
            if "estimate_usd" not in refusal.field_errors:
                raise
            raise ValueError(
                "estimate or units must be given: no task has money set aside for this service, "
                "and the API estimates nothing yet"
            ) from refusal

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
        """Set money aside, to be settled or released by hand. `spend` does both.

        The call counts as one that goes out: when the hold's time is up and nobody has settled or
        released it, what is held counts as spent. With `dispatched` False it does so from
        `mark_dispatched` on.

        Args:
            service_id: the service's name or id.
            estimate_usd: US dollars, exact. A float is refused. Without it and `units`, what such
                calls have cost is set aside.
            units: instead of dollars, what the call can use at most, at the service's prices.
                Beside dollars, which are held then, what that costs counts as spent when nobody
                says what the call cost.
            task: as for `spend`.
            idempotency_key: asking twice with one key holds once.
            ttl: seconds until the hold ends by itself, rounded up, at most 30 days; None for 10
                minutes.
            ask: as for `spend`.
            dispatched: whether the call can go out at once.

        Raises:
            BudgetRefused: a limit that applies has no room, or a unit has no price. With
                `task_status` the task waits for budget, and is no longer this agent's.
            Conflict: the key was used for another reservation.
            Forbidden, LeaseLost: the task is not, or no longer, this agent's.
            NotFound: there is no such service.
            RuntimeError: as for `spend`.
            TypeError, ValueError: `estimate_usd` is a float, or not a number.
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
            raise

    def _dispatch(self, body: dict[str, Any]) -> Hold:
        # The key in the body remembers holds only. That of the request makes a lost refusal be
        # found again, too: asked again, it would be another answer, since the task waits by then.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        try:
            path, read = "/api/tasks/dispatch", Hold.from_json
            return cast(Hold, self._call("POST", path, body, headers=headers, read=read))
        except InvalidArgument as refusal:
            if "dispatched" not in body or not self._newer_api.lacks("dispatched", refusal):
                raise
        return self._dispatch({name: body[name] for name in body if name != "dispatched"})

    def settle(
        self,
        hold_id: str,
        amount_usd: Decimal | int | str | None = None,
        *,
        usage: Usage | None = None,
    ) -> Settlement:
        """Replace a hold by what was really spent, above the hold as well, and after its end.

        Settling again with the same cost changes nothing and is answered the same.

        Args:
            hold_id: from `reserve`, or a task's `hold_id`.
            amount_usd: US dollars, exact, with at most six decimals. A float is refused.
            usage: instead of dollars, what was used, at the prices that were in force when the hold
                was made.

        Raises:
            Conflict: it was settled with another cost.
            Forbidden, NotFound: another agent's hold, or none.
            InvalidArgument: a unit has no price, or no call can have cost so much.
            TypeError, ValueError: `amount_usd` is a float, or not a number.
            ValueError: not exactly one of `amount_usd` and `usage` is given.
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
            raise ValueError("amount_usd or usage must be given, and only one of them")
        path, amount = _charge_path(hold_id, "settle"), exact_usd("amount_usd", amount_usd)

        def send(units: Units | None) -> Settlement:
            body = {"amount_usd": amount, "usage": units}
            return cast(
                Settlement, self._call("POST", path, body, patience, read=Settlement.from_json)
            )

        return at_known_prices(send, usage)

    def settle_later(self, hold_id: str, cost: Cost) -> None:
        """Settle a hold as soon as the API answers again, in the background.

        Until the client closes: then it is tried once more, and is an error in the log.
        """
        self._late_settlements.add(hold_id, cost)

    def _settle_late(self, hold_id: str, cost: Cost, quickly: bool) -> None:
        patience = _QUICK_PATIENCE if quickly else None
        self._settle(hold_id, cost[0], cost[1], patience)

    def release(self, hold_id: str) -> bool:
        """Give the money of a hold back.

        Return False when it was settled or released before, or has expired.

        Raises:
            Forbidden, NotFound: another agent's hold, or none.
        """
        return bool(self._call("POST", _charge_path(hold_id, "release"), {}, read=_released))

    def release_unused(self, hold_id: str) -> bool | None:
        """Give the money of a hold back, unless a call went out with it.

        Returns:
            True when it was given back; False when a call went out with it, or it is over; None
            when the API does not know of this yet.

        Raises:
            BudgetRefused: people stopped or paused what it is for.
            Forbidden, NotFound: another agent's hold, or none.
        """
        try:
            path = _charge_path(hold_id, "release")
            return bool(self._call("POST", path, {"unused": True}, read=_released))
        except DevartError as refusal:
            if self._newer_api.lacks("release_unused", refusal):
                return None
            raise

    def mark_dispatched(
        self, hold_id: str, task: Task | None = None, *, key: str | None = None
    ) -> bool | None:
        """Say that the call which a task's hold is for goes out now. A `spend` block does so.

        From then on the end of the hold's time does not give the money back: without a settlement,
        what is held counts as spent.

        Args:
            hold_id: a task's `hold_id`.
            task: whose lease must be the current one; None for no such condition.
            key: names the call, which must be the first that goes out with this hold; None for no
                such condition.

        Returns:
            True when it is so, or was already; False when the hold is over, or another call's, and
            the call must not be made with it; None when the API does not know of this yet.

        Raises:
            Forbidden, NotFound: another agent's hold, or none.
            LeaseLost: the task is no longer this agent's.
        """
        body: dict[str, Any] = {"lease_token": task.lease_token if task else None}
        headers = None
        if arguments.idempotency_key("key", key) is not None:
            body["first"] = True
            headers = {"Idempotency-Key": f"dispatched-{key}"}
        try:
            path = _charge_path(hold_id, "dispatched")
            return bool(self._call("POST", path, body, headers=headers, read=_dispatched))
        except DevartError as refusal:
            if self._newer_api.lacks("mark_dispatched", refusal):
                return None
            raise

    def extend(
        self,
        hold_id: str,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        most: Units | None = None,
        ttl: float | None = None,
        key: str | None = None,
    ) -> Hold | None:
        """Set more aside under an open hold, and let it last longer.

        Refused, it stays as it is.

        Args:
            hold_id: from `reserve`, or a task's `hold_id`.
            more_usd: US dollars, beside those that are held. A float is rounded up to a millionth.
            usage: instead of dollars, what more is going to be used, at the prices that were in
                force when the hold was made.
            most: beside `more_usd`, which may be 0, what more the call can use at most. For a
                task's `hold_id` whose call did not go out yet: all that it can use.
            ttl: for how many seconds from now it lasts at least, rounded up; None for 10 minutes.
                With only this it holds no more, and lasts longer.
            key: names this extension, so that asking again widens once; None for a new one.

        Returns:
            The hold as it is now; None when the API does not know of this yet: what is settled
            above the hold is charged all the same.

        Raises:
            BudgetRefused: there is no room for more; or the hold cannot be widened, with code
                `hold_over` or `reserve_anew`.
            Forbidden, NotFound: another agent's hold, or none.
            ValueError: nothing is given, both `more_usd` and `usage`, or `most` without dollars.
        """
        if more_usd is not None and usage is not None:
            raise ValueError("more_usd or usage must be given, not both")
        if most is not None and more_usd is None:
            raise ValueError("most must be given with more_usd: usage alone is held")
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
        try:
            path, read = _charge_path(hold_id, "extend"), Hold.from_json
            return cast(Hold, self._call("POST", path, body, headers=headers, read=read))
        except DevartError as refusal:
            if self._newer_api.lacks("extend", refusal):
                return None
            raise

    def defer(
        self,
        service_id: str,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Have a service left alone for a while, by all agents: its provider asked for that.

        Until then no task of the service is handed out, and no money for it is set aside. It ends
        by itself. Within a block there is `Spend.defer_from`, which reads the provider's answer.

        Args:
            service_id: one that a task in hand is for, or of which this agent holds money.
            seconds: for how long from now, rounded up. An agent only makes it longer.
            until: instead of that, until when; a time with a zone.
            reason: why, for people.

        Returns:
            Until when; None when it ended, or the API does not know of this yet.

        Raises:
            Forbidden: this agent does not work with the service.
            InvalidArgument: for longer than devart is set up to.
            NotFound: there is no such service.
            TypeError, ValueError: not exactly one of `seconds` and `until` is given, or it is none.
        """
        if (seconds is None) == (until is None):
            raise ValueError("seconds or until must be given, and only one of them")
        body: dict[str, Any] = {} if reason is None else {"reason": reason}
        if seconds is not None:
            body["seconds"] = math.ceil(arguments.seconds("seconds", seconds))
        else:
            body["until"] = arguments.moment("until", until)
        service_id = arguments.identifier("service_id", service_id)
        path = f"/api/services/{quote(service_id, safe='')}/defer"
        try:
            read = _deferred_until
            return cast("datetime | None", self._call("POST", path, body, read=read))
        except DevartError as refusal:
            if self._newer_api.lacks("defer", refusal):
                return None
            raise

    def charge(
        self,
        service_id: str,
        amount_usd: Decimal | int | str,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        *,
        spent: bool = True,
    ) -> Charge:
        """Charge a service for something that this agent used.

        That money is gone, so no limit refuses it, also when the task is over or lost by now; what
        crosses a limit suspends the service. Money that is still to be spent is for `spend`, which
        asks before.

        Args:
            service_id: the service's name or id.
            amount_usd: US dollars, exact, with at most six decimals. A float is refused: it is not
                exact.
            task: the task the money was spent for, as for `spend`. Where nobody knows, it is
                charged for none, with a warning in the log.
            idempotency_key: charging twice with one key charges once. By default each call has its
                own key, so that a lost answer can be retried; pass one to make your own repetitions
                safe as well.
            spent: whether it is. With False it is about to be, at a price that is known: that is
                refused where there is no room for it, and a substitute may be charged.

        Raises:
            BudgetRefused: the budget does not admit what is not `spent` yet; `remaining_usd` says
                what it would admit.
            Forbidden: `task` never was this agent's, or is not now and the money is not `spent`.
            InvalidArgument: no call can have cost so much.
            NotFound: there is no such service.
            TypeError, ValueError: `amount_usd` is a float, or not a number.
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
        try:
            return self._charge(service_id, body)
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
            _log.warning("what was spent of %s is charged for no task: %s", service_id, problem)
            return None

    def _charge(self, service_id: str, body: dict[str, Any]) -> Charge:
        path = f"/api/services/{quote(service_id, safe='')}/charges"
        try:
            return cast(Charge, self._call("POST", path, body, read=Charge.from_json))
        except InvalidArgument as refusal:
            if "spent" not in body or not self._newer_api.lacks("spent", refusal):
                raise
        return self._charge(service_id, {name: body[name] for name in body if name != "spent"})

    def task(self, task_id: str) -> TaskRecord:
        """Look at a task; see `Client.task`."""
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
