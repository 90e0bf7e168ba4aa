"""The workspaces of one attempt, and which call or step owns each change in them."""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import os
import threading
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from devart._core.attempt import Work
from devart._core.errors import DevartError, LeaseLost, StepRefused, TaskStopped, TaskWaits
from devart._core.models import Task
from devart._transport.calls import Calls
from devart._workspaces.disk.states import Refused
from devart._workspaces.disk.tree import MAX_NAMED
from devart._workspaces.store import Store
from devart._workspaces.turns import Queued, Turns
from devart._workspaces.workspace import Workspace, in_setup


def recorder_of(task: Task[Any]) -> Recorder | None:
    """Return the recorder of an attempt that has opened a workspace."""
    return task.attempt_state.files.get(Recorder)


class Recorder:
    """Scans whenever the turn passes on, and stores the changes with the work that had it.

    Attributes:
        open: the open workspaces, by name.
        threads: for async calls. Plain calls that wait for a turn can fill the event loop's.
        lock: held while files are scanned or restored.
        warn: adds a warning to the task's log.
        after_setup: functions to call when the running setup has returned.
    """

    def __init__(self, task: Task[Any], warn: Callable[[str], None]) -> None:
        self.open: dict[str, Workspace] = {}
        self.turns = Turns(self.check)
        self.threads: ThreadPoolExecutor | None = ThreadPoolExecutor(64, "devart-workspace")
        self.lock = threading.RLock()
        self._task = task
        self._attempt = task.attempt_state
        self.warn = warn
        self.after_setup: list[Callable[[], None]] = []
        self._stores: list[Store] = []
        self._writer: Work | None = None
        self._failure: Exception | None = None
        self._process_id = os.getpid()
        self._has_ended = False

    def check(self) -> None:
        """Raise if no further call may use the files."""
        if self._attempt.waits:
            raise TaskWaits(f"task {self._task.id} is waiting")
        if self._attempt.interruption is not None:
            raise self._attempt.interrupt(self._attempt.interruption)
        if self._has_ended or self._task.lease_lost.is_set():
            raise LeaseLost(f"this attempt at task {self._task.id} has ended", code="lease_lost")
        if in_setup.get() or self._process_id != os.getpid():
            place = "in a workspace's setup" if in_setup.get() else "in a forked process"
            problem = f"tools, steps and workspaces cannot be used {place}: use them in the handler"
            raise self._attempt.interrupt(StepRefused(problem))

    @contextlib.contextmanager
    def exactly(self, failure: str) -> Iterator[None]:
        """Use the files. An error ends the attempt, whatever a framework catches."""
        with self.lock:
            try:
                if self._failure is not None:
                    raise self._failure
                yield
            except Queued:
                raise
            except Exception as error:
                if self._attempt.waits:
                    raise TaskWaits(f"task {self._task.id} is waiting") from error
                self._failure = error
                if isinstance(error, Refused):
                    self._failure = StepRefused(f"{failure}: {error}")
                elif isinstance(error, DevartError) and self._task.should_stop:
                    self._failure = TaskStopped(str(error))  # A stop suspends sandboxes.
                raise self._attempt.interrupt(self._failure) from error.__cause__

    def add(self, make: Callable[[], Workspace]) -> None:
        """Open a workspace and run its setup."""
        with self.exactly("the workspace cannot be opened"):
            self.check()
            if self._attempt.running or self._attempt.enclosing():
                raise Refused("a tool or step is running. Open it in the handler, before them")
            workspace = make()
            self.open[workspace.store.name] = workspace
            self._stores.append(workspace.store)
            for key in filter(workspace.store.steps.get, self._attempt.replayed_steps):
                raise Refused(f"step {key} changed it and was already replayed. Open it earlier")
            workspace.set_up()
            while self.after_setup:
                self.after_setup.pop()()

    def remove(self, name: str) -> None:
        """Close a workspace."""
        if (workspace := self.open.pop(name, None)) is not None:
            with self.lock:
                workspace.folder.close()

    def scan(self) -> None:
        """Scan, and store what has changed with the work that had the turn."""
        works = [self._writer, *self._writer.enclosing] if self._writer else []
        for workspace in list(self.open.values()):
            before = workspace.digest
            workspace.scan([it for it in works if it.is_open], min(it.room for it in self._stores))
            if workspace.digest != before:
                self.turns.note_change()

    def describe(self) -> dict[str, Any]:
        """Return the `digest` of all workspaces, and the files that have `changed`."""
        workspaces = sorted(self.open.items())
        changed = (
            (f"{name}:{path}" if len(workspaces) > 1 else path, mark)
            for name, workspace in workspaces
            for path, mark in sorted(workspace.changed().items())
        )
        return {"digest": self.digest(), "changed": dict(itertools.islice(changed, MAX_NAMED))}

    def digest(self) -> str:
        """Return the digest of all workspaces at the last scan."""
        digests = " ".join(f"{name} {it.digest}" for name, it in sorted(self.open.items()))
        return hashlib.sha256(digests.encode()).hexdigest()

    def remember(self, topic: str, value: object) -> Any:
        """Return the first value that any attempt gave for a topic."""
        with self.exactly("the workspace cannot be saved"):
            return self._stores[-1].remember(topic, value)

    def start(self, work: Work) -> None:
        """Prepare the files for work that runs, and give it the changes from now on."""
        self.update_dependencies()
        self._writer = work

    def update_dependencies(self) -> None:
        """Install what replayed calls had installed."""
        for workspace in list(self.open.values()):
            workspace.update_dependencies(self.warn)

    def release(self, work: Work) -> None:
        """Return the turn to the enclosing work."""
        if self._writer is work:
            self._writer = next(reversed(self.turns.holding(work.enclosing)), None)
        self.turns.release(work)
        if self._has_ended:
            self.end()

    def resume(
        self, works: list[Work], pauses: Iterable[float] = (), *, blocking: bool
    ) -> Iterator[float]:
        """Yield `pauses`, and then more until these paused holders have their turn again."""
        work = works[-1]
        try:
            yield from pauses
            yield from self.turns.wait(
                work, lambda: self.turns.resume(works, blocking=blocking), blocking=blocking
            )
        except BaseException:
            self.turns.resume(works, blocking=blocking, force=True)
            self._writer = self._writer or work
            raise
        if self._writer is not work and set(self.turns.active()) <= {work, *work.enclosing}:
            with self.exactly("the workspace cannot be saved"):
                self.scan()
                self.start(work)

    def complete(self, client: Calls) -> None:
        """Make this attempt's files the saved state, before the task is completed."""
        if self._failure is not None:
            raise self._failure
        with self.lock:
            for store in self._stores:
                store.client = client  # The handler may have closed a client of its own.
                store.flush()

    def end(self) -> None:
        """Close the workspaces, as soon as no call that outlives its handler can write to them."""
        self._has_ended, self.threads = True, None
        if not self.turns.active():
            with self.lock:  # A cancelled coroutine's thread may be opening one.
                for name in list(self.open):
                    self.remove(name)


def without_turn(task: Task[Any], pauses: Iterator[float], *, blocking: bool) -> Iterator[float]:
    """Yield the pauses of a wait, during which the enclosing work gives up its turn."""
    recorder = recorder_of(task)
    if recorder and (works := recorder.turns.holding(task.attempt_state.enclosing())):
        recorder.turns.pause(works)
        pauses = recorder.resume(works, pauses, blocking=blocking)
    yield from pauses
