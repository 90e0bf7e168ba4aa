"""Recording what a graph reads from its store and writes to it."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterable
from typing import Any

from langgraph.checkpoint.serde.base import SerializerProtocol
from langgraph.store.base import BaseStore, Item, Op, PutOp, Result, SearchItem

from devart._core.errors import StepRefused
from devart._core.models import Task
from devart._core.reruns import reruns
from devart._steps.steps import Step
from devart.client import Client
from devart.langchain._nodes import Nodes

# As Base64, this fits into a step's result.
_MAX_BYTES = 750_000


class RecordedStore(BaseStore):
    """Makes each batch of operations a step. All other methods of a store call these two."""

    def __init__(
        self,
        store: BaseStore,
        serde: SerializerProtocol,
        client: Client,
        task: Task[Any],
        nodes: Nodes,
    ) -> None:
        self._store = store
        self._serde = serde
        self._client = client
        self._task = task
        self._nodes = nodes
        self.supports_ttl = store.supports_ttl
        self.ttl_config = store.ttl_config

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._store, name)

    def batch(self, ops: Iterable[Op]) -> list[Result]:
        """Run or replay operations."""
        if step := self._step(ops := list(ops)):
            with step:
                if not step.done:
                    results: list[Result] = self._store.batch(ops)
                    step.save(self._record(ops, results))
                    return results
            if recorded := self._load(step, ops):
                return recorded
        return list(self._store.batch(ops))

    async def abatch(self, ops: Iterable[Op]) -> list[Result]:
        """Async `batch`."""
        if step := self._step(ops := list(ops)):
            async with step:
                if not step.done:
                    results: list[Result] = await self._store.abatch(ops)
                    await step.save_async(self._record(ops, results))
                    return results
            if recorded := self._load(step, ops):
                return recorded
        return list(await self._store.abatch(ops))

    def _step(self, ops: list[Op]) -> Step | None:
        """Return None outside the run, in a step, and in a tool that runs in every attempt."""
        attempt = self._task.attempt_state
        if not ops or reruns.get() is not self._nodes:
            return None
        if self._task.reported and not attempt.waits:
            return None
        if any(it.call_id is None or not it.is_replayable for it in attempt.enclosing()[-1:]):
            return None
        # A written value may have the current time, and is still the same write.
        targets = [
            (it.namespace, it.key, it.value is None) if isinstance(it, PutOp) else it for it in ops
        ]
        kind, effect = ("write", "idempotent") if _writes(ops) else ("read", "pure")
        name = f"store {kind} {self._nodes.unique_name(ascii(targets))}"
        return self._client.step(name, effect=effect, task=self._task, numbered=True)

    def _record(self, ops: list[Op], results: list[Result]) -> dict[str, Any]:
        return {"written": _digest(ops), "results": self._dump(results)}

    def _dump(self, results: list[Result]) -> list[str] | None:
        try:
            kind, data = self._serde.dumps_typed([_as_data(it) for it in results])
        except TypeError:
            return None
        return [kind, base64.b64encode(data).decode()] if len(data) <= _MAX_BYTES else None

    def _load(self, step: Step, ops: list[Op]) -> list[Result] | None:
        if step.result["written"] != _digest(ops):
            warning = f"Step {step.key} was replayed with another value, which was not written."
            self._client._log_warning(self._task, warning)
        if step.result["results"] is not None:
            kind, text = step.result["results"]
            return [
                _as_result(it) for it in self._serde.loads_typed((kind, base64.b64decode(text)))
            ]
        problem = f"The result of step {step.key} was too large to record, or not serializable"
        if _writes(ops):
            error = StepRefused(f"{problem}: put its reads and writes into separate batches")
            raise self._task.attempt_state.interrupt(error)
        self._client._log_warning(self._task, f"{problem}, so the store was read again.")
        return None


def _writes(ops: list[Op]) -> bool:
    return any(isinstance(it, PutOp) for it in ops)


def _digest(ops: list[Op]) -> str:
    values = [it.value for it in ops if isinstance(it, PutOp)]
    return hashlib.sha256(ascii(values).encode()).hexdigest()[:16]


def _as_data(result: Result) -> Any:
    if isinstance(result, list):
        return [_as_data(it) for it in result]
    return result.dict() if isinstance(result, Item) else result


def _as_result(data: Any) -> Result:
    if isinstance(data, list):
        return [_as_result(it) if isinstance(it, dict) else tuple(it) for it in data]
    return data and (SearchItem if "score" in data else Item)(**data)
