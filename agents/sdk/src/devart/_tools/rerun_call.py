"""A tool call in code that can run again within its attempt."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import Any

from devart._core.errors import StepRefused
from devart._core.reruns import note_effect, pauses
from devart._core.threads import InThread
from devart._tools.call import ToolCall


class RerunCall(ToolCall):
    """A later run gets the call's outcome again, or continues the call if it was paused."""

    _is_paused = False
    _lacking: Mapping[str, Any] = {}
    _outcome: tuple[Any, Exception | None] | None = None

    def run(self, function: Callable[[], Any]) -> Any:
        """Run a plain function, unless the call has an outcome."""
        if self._outcome:
            for seconds in self._catch_up():
                time.sleep(seconds)
            return _again(*self._outcome)
        with self._keeping_error():
            return self._keep(super().run(function))

    async def run_async(self, function: Callable[[], Awaitable[Any]], in_thread: InThread) -> Any:
        """Run an async function, unless the call has an outcome."""
        if self._outcome:
            for seconds in self._catch_up():
                await asyncio.sleep(seconds)
            return _again(*self._outcome)
        with self._keeping_error():
            return self._keep(await super().run_async(function, in_thread))

    def check_owner(self, owner: object) -> None:
        """Refuse to give a `once` method's outcome to a later run that has another object.

        The API cannot see that run, since it makes no new call.
        """
        if not self._permit.is_once or owner is self._injected.owner:
            return
        for name, digests in self._digests_of(owner).items():
            earlier = self._permit.context.get(name, digests)
            is_same = not set(earlier.split()).isdisjoint(digests.split())
            if not is_same and name not in self._attempt.changed_in_owners:
                raise self._attempt.interrupt(
                    StepRefused(
                        f"a node ran again after interrupt(), and called the once method "
                        f"{self._name} with another {name}, which would get the earlier object's "
                        "result: read the node's list in a step, or list the field in volatile"
                    )
                )

    def follow_state(self, function: Callable[..., Any], owner: object) -> None:
        """Turn to the variables of a later run, which may have created them again."""
        if not (self._outcome or self._is_paused):
            return
        earlier, self._contexts = self._contexts.journals, self._watched(function, owner)
        recorded = self._extra.get("contexts", {})
        new = {
            name for name in recorded if self._contexts.journals.get(name) is not earlier.get(name)
        }
        if self._is_paused:  # It starts again, and so makes these changes itself.
            self._extra["contexts"] = {name: it for name, it in recorded.items() if name not in new}
        else:
            self._lacking = {name: it for name, it in recorded.items() if name in new}
        self._contexts.note_decided()

    def _catch_up(self) -> Iterator[float]:
        with self._exactly():
            yield from self._replay_changes(self._lacking)

    def _keep(self, result: Any) -> Any:
        self._outcome = _copied(result), None
        if self._permit.is_once:
            note_effect()
        return result

    @contextlib.contextmanager
    def _keeping_error(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            if not self._is_paused:
                self._outcome = None, error
            raise

    def _decide(self) -> bool:
        if not self._is_paused:
            return super()._decide()
        self._permit.check_attempt()
        self._files.take()
        self._is_paused, self._work.is_open = False, True
        self._files.start()
        return True

    def _fail(self, error: BaseException) -> None:
        if self._attempt.waits or not pauses(error, self._work):
            super()._fail(error)
            return
        try:
            self._pause()
        except Exception as failure:
            raise self._attempt.interrupt(failure) from None
        finally:
            self._work.finish()

    def _pause(self) -> None:
        if self._permit.is_once:
            raise StepRefused(
                f'interrupt() cannot wait inside tool {self._name}, which has approval or effect="'
                'once" and would have to run twice: move the effect into an inner tool'
            )
        self._note_changes()
        self._save_files()
        if self._work in self._attempt.running:
            self._work.send_yield()
        self._is_paused = True


def _again(result: Any, error: Exception | None) -> Any:
    if error is not None:
        raise error
    return _copied(result)


def _copied(result: Any) -> Any:
    """Keep a result from its caller's changes."""
    with contextlib.suppress(Exception):  # such as an open file
        return copy.deepcopy(result)
    return result
