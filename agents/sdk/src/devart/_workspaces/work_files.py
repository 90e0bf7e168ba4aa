"""What one tool call or step does about the files of workspaces and sandboxes."""

from __future__ import annotations

import contextlib
import uuid
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from devart._core.attempt import Work
from devart._core.errors import StepRefused
from devart._core.models import StepPermit, Task
from devart._workspaces.guard import Guards, guards_of
from devart._workspaces.recorder import Recorder, recorder_of


class WorkFiles:
    """Inside `queued`, call `take`, and then `start` or a replay. After `start`, call `save`.

    `take`, `defer` and the replays raise `Queued`. After any error, call `release`.

    Args:
        task: the running task.
        work: the call or step.
        label: names it in errors.
    """

    def __init__(self, task: Task[Any], work: Work, label: str) -> None:
        self._task = task
        self._work = work
        self._label = label
        self._recorder: Recorder | None = None
        self._is_patient = True
        self._is_paused = False
        self._applied = 0

    @contextlib.contextmanager
    def queued(self, *, blocking: bool) -> Iterator[None]:
        """Keep a place in the queue for the turn."""
        recorder = recorder_of(self._task)
        if recorder is None:
            yield
            return
        recorder.check()
        self._recorder, self._work.on_finish = recorder, self.release
        recorder.turns.join(self._work, blocking=blocking)
        try:
            yield
        finally:
            recorder.turns.leave(self._work)

    def take(self) -> None:
        """Take the turn."""
        if (recorder := self._recorder) and recorder.open:
            recorder.check()
            self._is_patient = recorder.turns.take(self._work)
            with recorder.exactly("the workspace cannot be saved"):
                recorder.scan()
            if self._work.is_once:  # After it has begun, a failed setup leaves its outcome unknown.
                with recorder.exactly(f"{self._label} cannot start"):
                    recorder.update_dependencies()

    def describe(self, *, with_digest: bool) -> dict[str, Any]:
        """Return the `files` of a tool call's request."""
        files: dict[str, Any] = {}
        if with_digest and (recorder := self._holding()):
            with recorder.exactly("the workspace cannot be read"):
                files = {**recorder.describe(), "patient": self._is_patient}
        if (guards := self._guards()) and (paths := guards.unrecorded()):
            files["unrecorded"] = paths
        return files

    def note_call(self) -> None:
        """Note that the API has recorded or matched what `describe` returned."""
        if recorder := self._holding():
            for workspace in list(recorder.open.values()):
                workspace.note_call()

    def defer(self) -> None:
        """Let parallel calls go first."""
        if self._recorder:
            raise self._recorder.turns.defer(self._work)

    def begin_step(
        self, begin: Callable[[], StepPermit], fail: Callable[[str], None]
    ) -> StepPermit:
        """Begin a step. If a user may have approved it for other files, a failed try asks again."""
        if not (self._work.is_once and (recorder := self._holding())):
            return begin()
        digest, token = recorder.digest(), uuid.uuid4().hex
        has_other_files = self._remember("first", digest) != digest
        permit = begin()
        if permit.status != "DONE" and has_other_files and self._remember(digest, token) == token:
            fail(
                "This try did not start, because the workspace's files differ from an earlier "
                "attempt's."
            )
            return begin()
        return permit

    def start(self) -> None:
        """Start to record."""
        if recorder := self._holding():
            with recorder.exactly(f"{self._label} cannot start"):
                recorder.start(self._work)

    def save(self) -> dict[str, Any]:
        """Store the changes, and return the members of a call's `extra` that its replay needs."""
        if recorder := self._holding():
            with recorder.exactly(f"the files of {self._label} cannot be saved"):
                recorder.scan()
        guards = self._guards()
        extra: dict[str, Any] = {"workspaces": self._work.changes} if recorder else {}
        if guards and (changed := guards.finish(self._work)):
            extra["sandboxes"] = changed
        return extra

    def save_step(self, tries: int) -> None:
        """Store a step's changes, and note that they are complete."""
        self.save()
        self._remember(f"saved {tries}", True)

    def note_failed(self) -> None:
        """Keep a call's changes, which later steps may describe. Confirming it clears `extra`."""
        if self._work.changes:
            self._remember("failed", self._work.changes)

    def replay_call(self, extra: Mapping[str, Any]) -> None:
        """Repeat a tool call's changes, and end the turn."""
        if "workspaces" in extra or not self._holding():
            self._replay(extra.get("workspaces", ()))
        else:
            self._replay(self._remember("failed", []))
            self._warn_of_lost_changes()
        if "sandboxes" in extra:
            guards_of(self._task).replay(self._work, extra["sandboxes"])

    def replay_step(self, tries: int) -> None:
        """Repeat a step's changes, and end the turn."""
        stores = [it.store for it in list(self._recorder.open.values())] if self._recorder else []
        if any(self._work.key in it.unrecorded_steps for it in stores):
            problem = (
                f"{self._label} cannot be replayed: it ran before the task had a workspace, so its "
                "changes to files were not recorded. Start a new task"
            )
            raise self._work.attempt.interrupt(StepRefused(problem))
        is_complete = not (self._work.is_once and stores) or self._remember(f"saved {tries}", False)
        self._replay([(it.name, one) for it in stores for one in it.steps.get(self._work.key, ())])
        if not is_complete:
            self._warn_of_lost_changes()

    def pause(self) -> None:
        """Give up the turn until `resume`."""
        if recorder := self._holding():
            recorder.turns.pause([self._work])
            self._is_paused = True

    def resume(self) -> Iterator[float]:
        """Yield pauses until a coroutine has its turn again."""
        if self._recorder and self._is_paused:
            yield from self._recorder.resume([self._work], blocking=False)

    def release(self) -> None:
        """End the turn."""
        if recorder := self._holding():
            recorder.release(self._work)

    def _replay(self, changes: Sequence[Sequence[str]]) -> None:
        recorder, failure = self._recorder, f"{self._label} cannot be replayed"
        owners = [it for it in self._work.enclosing if it.is_open]
        for name, change in changes[self._applied :]:
            if recorder is None or name not in recorder.open:
                problem = f"{failure}: it changed the workspace {name!r}. Open that before the call"
                raise self._work.attempt.interrupt(StepRefused(problem))
            with recorder.exactly(failure):
                if not recorder.open[name].apply(
                    change, owners, recorder.warn, if_same=self._is_patient
                ):
                    self.defer()
            self._applied += 1
            recorder.turns.note_change()
        if recorder and self._holding() and (outer := recorder.turns.holding(owners)):
            with recorder.exactly(failure):
                recorder.start(outer[-1])
        self.release()

    def _remember(self, topic: str, value: object) -> Any:
        """Return the first value for a topic of `once` work in a workspace, and else `value`."""
        if self._work.is_once and (recorder := self._holding()):
            return recorder.remember(f"{topic} {self._work.key}", value)
        return value

    def _warn_of_lost_changes(self) -> None:
        if self._recorder:
            self._recorder.warn(
                f"The workspace may lack changes of {self._label}. It was replayed without a "
                "complete record of them, as happens when a user confirms it as done."
            )

    def _holding(self) -> Recorder | None:
        recorder = self._recorder
        return recorder if recorder and recorder.turns.holding([self._work]) else None

    def _guards(self) -> Guards | None:
        return self._work.attempt.files.get(Guards)
