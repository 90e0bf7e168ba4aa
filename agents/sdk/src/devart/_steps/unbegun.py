"""Running a new step that may run twice, before the API has heard of it.

Such a step needs one request, which saves its result. It is begun after all if it takes long, or
before any request for which it matters that a step is running, such as a wait.
"""

from __future__ import annotations

import contextlib
import os
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from devart._core.errors import DevartError
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._transport.batches import Batches, Item
from devart._transport.calls import Call
from devart._transport.transport import ONE_ATTEMPT, Patience, may_pass

_log = get_logger("devart.steps")

_SHOW_AFTER_SECONDS = 0.25
_NEED_NO_STEPS = ("/logs", "/extend-lease", "/free-slot")


class _Step:
    def __init__(self, task: Task[Any], effect: str, begin: Callable[[Patience], object]) -> None:
        self.task = task
        self.effect = effect
        self.begin = begin
        self.started = time.monotonic()
        # Reentrant, since a signal handler may send a request.
        self.lock = threading.RLock()


class _UnbegunSteps:
    """Those of this process, by lease token and key."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Forget the steps of the process that this one was forked from."""
        # Reentrant, since a signal handler may send a request.
        self._lock = threading.RLock()
        self._steps: dict[tuple[str, str], _Step] = {}
        # The lease token of each request that is under way.
        self._requests: list[object] = []
        self._is_watched = self._was_used = False

    def add(
        self, task: Task[Any], key: str, effect: str, begin: Callable[[Patience], object]
    ) -> bool:
        """Note a step that is about to run, unless its lease may have ended or be about to.

        `begin` tells the API of the step.
        """
        if time.monotonic() - task.attempt_state.lease_confirmed > _SHOW_AFTER_SECONDS:
            return False
        with self._lock:
            if task.lease_token in self._requests:
                return False
            if not self._is_watched:
                threading.Thread(target=self._watch, name="devart-steps", daemon=True).start()
            self._is_watched = self._was_used = True
            self._steps[task.lease_token, key] = _Step(task, effect, begin)
            return True

    @contextlib.contextmanager
    def begun(self, path: str, body: object, patience: Patience) -> Iterator[None]:
        """Let the API know of all running steps of a lease, during a request under it."""
        lease_token = body.get("lease_token") if isinstance(body, dict) else None
        if lease_token is None or path.endswith(_NEED_NO_STEPS):
            yield
            return
        requests = self._requests
        with self._lock:
            requests.append(lease_token)
        try:
            self.begin_all(lease_token, patience)
            yield
        finally:
            requests.remove(lease_token)

    def begin_all(self, lease_token: object, patience: Patience) -> None:
        """Begin a lease's steps. Raises only if the API does not respond."""
        for name, step in self._steps.copy().items():
            if name[0] == lease_token:
                self._begin(name, step, patience)

    def save(self, task: Task[Any], key: str, result: Any, call: Call, batches: Batches) -> bool:
        """Return whether a step was saved. If not, `complete_step` must save it or say why not."""
        name = (task.lease_token, key)
        if (step := self._steps.get(name)) is None:
            return False
        item = {
            "task_id": task.id,
            "lease_token": task.lease_token,
            "key": key,
            "effect": step.effect,
            "result": result,
            "milliseconds": int((time.monotonic() - step.started) * 1000),
        }
        with step.lock:
            if name not in self._steps or not batches.submit(item, lambda it: _send(call, it)):
                return False
            self._steps.pop(name, None)
            return True

    def _begin(self, name: tuple[str, str], step: _Step, patience: Patience) -> None:
        with step.lock:
            if name not in self._steps:
                return
            try:
                if not step.task.reported:
                    step.begin(patience)
            except (DevartError, RuntimeError) as error:  # The client may be closed.
                if isinstance(error, DevartError) and may_pass(error):
                    raise
                _log.info("could not begin step %s: %s", name[1], error)
            self._steps.pop(name, None)

    def _watch(self) -> None:
        while True:
            time.sleep(_SHOW_AFTER_SECONDS)
            with self._lock:
                self._is_watched = self._was_used or bool(self._steps)
                if not self._is_watched:
                    return
                self._was_used = False
            for name, step in self._steps.copy().items():
                if time.monotonic() - step.started >= _SHOW_AFTER_SECONDS:
                    with contextlib.suppress(DevartError):
                        self._begin(name, step, ONE_ATTEMPT)


def _send(call: Call, items: list[Item]) -> set[int]:
    def read(response: Mapping[str, Any]) -> set[int]:
        return {position for position, it in enumerate(response["saved"]) if it is True}

    try:
        saved: set[int] = call(
            "POST", "/api/steps", marked({"items": items}), ONE_ATTEMPT, read=read
        )
    except DevartError as error:
        _log.info("saving %d steps one by one: %s", len(items), error)
        return set()
    return saved


unbegun_steps = _UnbegunSteps()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=unbegun_steps.reset)
