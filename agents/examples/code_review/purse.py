"""Steps that cost money: each is kept and paid in one transaction, once."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from devart import AgentSDK, Task


@dataclass(frozen=True)
class Bought:
    """What a step gave, and what it cost."""

    result: Any
    cost: Decimal


class Purse:
    """Buys steps with the money of a service.

    Args:
        sdk: the agent's connection.
        service_id: the service to spend of when a task names none; None spends nothing then.
    """

    def __init__(self, sdk: AgentSDK, service_id: str | None) -> None:
        self._sdk = sdk
        self._service_id = service_id

    def buy(self, task: Task, name: str, most: Decimal, work: Callable[[], Bought]) -> Any:
        """Return what `work` gives, in whichever attempt at the task it was called.

        As much as `most` is set aside before. What the budget refuses is not done, and the task
        waits for it.
        """
        service_id = task.service_id or self._service_id
        with self._sdk.step(name, effect="pure") as step:
            if step.done:
                return step.result
            if service_id is None:
                step.save(work().result)
                return step.result
            with self._sdk.spend(service_id, estimate=most) as spend:
                bought = work()
                step.save(bought.result, spend, amount=bought.cost)
        return step.result
