"""The run loop: takes tasks, hands each to the handler, reports what came of it."""

from __future__ import annotations

import asyncio
import logging
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from datetime import UTC, datetime
from queue import Empty, SimpleQueue
from typing import Any

from devart._core import arguments
from devart._core.agent_api import TaskApi
from devart._core.backoff import delay_seconds, pause_seconds
from devart._core.errors import (
    BudgetRefused,
    Conflict,
    Forbidden,
    NotFound,
    ServerError,
    TaskDeclined,
    TaskFailed,
    TaskStopped,
    TaskWaits,
    TooMany,
    Unauthorized,
    Unavailable,
)
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._core.task_in_hand import in_hand
from devart._core.text import text_of
from devart._money.provider_errors import gateway_refusal
from devart._money.retry_after import seconds_to_wait
from devart._worker.failures import is_outage, is_retryable
from devart._worker.handler import Handler, HandlerRunner, describe_error
from devart._worker.heartbeat import Heartbeat
from devart._worker.outcome import Outcome
from devart._worker.running import Running
from devart._worker.signals import end_with_main_thread, forward_signals
from devart._worker.source import TaskSource
from devart._worker.spare_threads import SpareThreads
from devart._worker.suspension import is_suspended
from devart._worker.tracing import span

_log = get_logger("devart.worker")

_DRAINED = object()
_LEAVE = object()
_LEAVING_SECONDS = 10.0
_TICK_SECONDS = 0.5
_MAX_DELIVERY_PAUSE_SECONDS = 15.0
_MAX_CLAIM = 100
_MAX_ABANDONED = 100
_STALE_KEY = (
    "the model client has the gateway key of an earlier task or attempt. Create it outside the "
    "handler with sdk.gateway(), or in each attempt with sdk.gateway(task)"
)


class Worker:
    """The run loop behind `Client.run` and `AgentSDK.start_consuming`.

    - A handler that raises anything, including `SystemExit`, fails only its task. The task is
      retried unless no retry can help, as with an unknown service or a model client's 401.
      `TaskFailed` sets this explicitly.
    - A result that is not JSON serializable fails the task permanently.
    - `TaskDeclined` leaves the task to other agents. `TaskStopped`, a stop, a pause or a deferral
      of the task's service requeues it without using a retry.
    - A task that goes over budget, in `spend` or at the gateway, waits without using a retry.
    - While the API is down, a result is retried until it is delivered or the lease is lost.
    - When a lease is lost, `task.lease_lost` is set, an async handler is cancelled, and the result
      is dropped. A handler that still runs `abandon_seconds` later loses its slot to the next task.
      If that leaves the event loop blocked, or 100 more such handlers than there are slots, the
      running tasks are requeued and `RuntimeError` is raised.
    - The first SIGINT or SIGTERM, or `stop()`, lets the running tasks finish. A second signal
      requeues them without using a retry and returns; the process does not wait for their handlers
      at exit.
    """

    def __init__(  # noqa: PLR0913 - made in one place
        self,
        client: TaskApi,
        handler: Handler,
        source: TaskSource,
        *,
        max_tasks: int | None,
        concurrency: int,
        heartbeat_seconds: float,
        read_payload: Callable[[Any], Any] | None = None,
        loop: asyncio.AbstractEventLoop | None = None,
        abandon_seconds: float = 30.0,
        general_tasks: bool = False,
        _gathering: Callable[[], AbstractContextManager[object]] = nullcontext,
    ) -> None:
        arguments.function("handler", handler)
        if read_payload is not None:
            arguments.function("read_payload", read_payload)
        arguments.whole("concurrency", concurrency, 1)
        if max_tasks is not None:
            arguments.whole("max_tasks", max_tasks, 1)
        arguments.seconds("heartbeat_seconds", heartbeat_seconds)
        self._client = client
        self._listens = False
        self._runner = HandlerRunner(handler, loop)
        self._read_payload = read_payload
        self._source = source
        self._gathering = _gathering
        self._running = Running(concurrency, arguments.seconds("abandon_seconds", abandon_seconds))
        self._heartbeat = Heartbeat(
            client,
            interval_seconds=heartbeat_seconds,
            detail={"takes_general_tasks": arguments.flag("general_tasks", general_tasks)},
            on_stop=self.stop,
            on_answer=source.notice,
            _full_at=self._running.full_at,
        )
        self._max_tasks = max_tasks
        self._concurrency = concurrency
        self._slots = threading.Semaphore(concurrency)
        self._threads = SpareThreads(min(concurrency, _MAX_CLAIM) if concurrency > 1 else 0)
        self._inbox: SimpleQueue[object] = SimpleQueue()
        # Reentrant: a handler of another signal may call `stop` in the midst of `stop`.
        self._starting = threading.RLock()
        self._stopping = threading.Event()
        self._leaving = threading.Event()
        self._taken = 0
        self._is_stuck = False
        self._failure: BaseException | None = None

    def run(self) -> int:
        """Run until stopped and return how many tasks were claimed."""
        self._source.open()
        try:
            self._work_until_finished()
        finally:
            self._threads.close()
            self._source.close()
            self._runner.close()
        # The heartbeat may have met a bad key before the claim did.
        if (failure := self._failure or self._heartbeat.refused) is not None:
            raise failure
        return self._taken

    def _work_until_finished(self) -> None:
        taker = threading.Thread(target=self._take_until_stopped, name="devart-take", daemon=True)
        with self._heartbeat:
            with self.listening():
                taker.start()
                asked_by = self._wait_until_finished()
            if asked_by is not None:
                self._give_all_back()
        if isinstance(asked_by, signal.Signals):
            end_with_main_thread(asked_by, held_up=lambda: self._listens)

    @contextmanager
    def listening(self) -> Iterator[None]:
        """Handle SIGINT and SIGTERM during a block, if it runs in the main thread."""
        if threading.current_thread() is threading.main_thread():
            self._listens = True
            try:
                with forward_signals(self.interrupt):
                    yield
            finally:
                self._listens = False
            return
        if not self._listens:
            _log.info("signals are handled only in the main thread: call stop() to shut down")
        yield

    def stop(self) -> None:
        """Stop claiming; `run` returns once the running tasks finish."""
        with self._starting:
            self._stopping.set()
        self._source.stop()

    def interrupt(self, number: object) -> None:
        """Act as on a signal: the first call drains, the second requeues the running tasks."""
        self._inbox.put(number)

    def leave(self) -> None:
        """Requeue the running tasks and make `run` return."""
        # At once: a loop that goes down cancels the handlers in the same turn as their consumer.
        self._leaving.set()
        self.interrupt(_LEAVE)
        self.interrupt(_LEAVE)

    @property
    def left(self) -> bool:
        """Whether the running tasks were requeued. Their handlers may still be running."""
        return self._leaving.is_set()

    def _wait_until_finished(self) -> object | None:
        """Wait for the end of the work: return None, or what asked a second time to stop."""
        if (first := self._next_message()) is _DRAINED:
            return None
        running = len(self._heartbeat.held())
        # A warning shows without logging configuration, and explains why the process stays.
        _log.log(
            logging.WARNING if running and isinstance(first, signal.Signals) else logging.INFO,
            "stopping after %d running task(s); a second signal requeues them",
            running,
        )
        self.stop()
        second = self._next_message()
        return None if second is _DRAINED else second

    def _next_message(self) -> object:
        """Wait for a message, and look up now and then.

        The system may give a signal to any thread. Python runs its handler in the main thread, and
        does not wake that up for it. Nor does anybody tell of an event loop that has ended.
        """
        while True:
            try:
                return self._inbox.get(timeout=_TICK_SECONDS)
            except Empty:
                if self._runner.abandoned:
                    _log.warning("the event loop ended while the agent was running")
                    return _LEAVE
                if self._abandon_overdue():
                    return _LEAVE

    def _abandon_overdue(self) -> bool:
        """Free the slots of handlers that outlive their lease. Return whether to give up."""
        overdue = self._running.abandon_overdue()
        for task in overdue:
            _log.warning(
                "abandoned the handler of task %s, which still runs after its lease was lost. "
                "Give its blocking calls a timeout, or check task.lease_lost",
                task.id,
            )
        if overdue and self._runner.is_blocked():
            self._fail("a handler that has lost its lease blocks the event loop")
        elif overdue and len(self._running.abandoned) >= self._concurrency + _MAX_ABANDONED:
            self._fail("too many handlers that have lost their lease do not return")
        for task in overdue:
            self._free_slot(task)
        return self._is_stuck

    def _fail(self, cause: str) -> None:
        _log.error("stopping, because %s", cause)
        self._failure, self._is_stuck = RuntimeError(f"{cause}: restart the agent"), True
        self.stop()

    def _give_all_back(self) -> None:
        self._leaving.set()
        # A heartbeat that is under way would keep the leases that end here.
        self._heartbeat.stop()
        tasks = self._heartbeat.held()
        for task in tasks:
            task.lease_lost.set()
        # All at once: an API that is away must not be waited for once for each task.
        returning = [
            threading.Thread(target=self._give_back, args=(task,), daemon=True) for task in tasks
        ]
        for thread in returning:
            thread.start()
        give_up_at = time.monotonic() + _LEAVING_SECONDS
        for thread in returning:
            thread.join(max(give_up_at - time.monotonic(), 0))

    def _give_back(self, task: Task) -> None:
        try:
            if task.reported:
                return
            self._client.give_back(task)
        except Exception as error:  # nothing is lost: the lease ends by itself
            _log.warning("could not requeue task %s, its lease will expire: %s", task.id, error)
        else:
            _log.info("requeued task %s", task.id)
        finally:
            self._source.settle(task)

    def _take_until_stopped(self) -> None:
        try:
            while room := self._take_slots():
                self._fill(room)
        except BaseException as error:  # raised by run, in the caller's thread
            self._failure = error
        finally:
            for _ in range(self._concurrency):
                self._slots.acquire()
            self._inbox.put(_DRAINED)

    def _fill(self, room: int) -> None:
        """Take tasks for `room` slots that were taken, and free those that no task came for."""
        begun = 0
        try:
            tasks = self._take(room)
            with self._gathering() if len(tasks) > 1 else nullcontext():
                for task in tasks:
                    begun += self._begin(task)
                self._threads.wait_until_running()
        finally:
            self._release_slots(room - begun)

    def _take_slots(self) -> int:
        """Wait for a free slot and take all that are free; 0 when there is nothing more to do."""
        wanted = min(self._concurrency, _MAX_CLAIM)
        if self._max_tasks is not None:
            wanted = min(wanted, self._max_tasks - self._taken)
        if wanted == 0:
            return 0
        self._slots.acquire()
        taken = 1
        while taken < wanted and self._slots.acquire(blocking=False):
            taken += 1
        if self._stopping.is_set():
            self._release_slots(taken)
            return 0
        return taken

    def _release_slots(self, count: int) -> None:
        for _ in range(count):
            self._slots.release()

    def _take(self, room: int) -> list[Task]:
        try:
            return self._source.take(room)
        except (Unavailable, ServerError) as error:
            _log.warning("could not claim a task, retrying: %s", error)
            self._stopping.wait(pause_seconds(error, delay_seconds(4)))
            return []
        except Forbidden:
            if not self._is_told_to_stop():
                raise
            return []

    def _is_told_to_stop(self) -> bool:
        """Ask whether an operator wants this agent to stop; False when something is wrong.

        While the question gets no answer, nothing is decided.
        """
        try:
            wanted = self._client.heartbeat().stop
        except (Unavailable, ServerError) as error:
            _log.warning("the claim was forbidden and the heartbeat failed, retrying: %s", error)
            self._stopping.wait(pause_seconds(error, delay_seconds(4)))
            return True
        if wanted:
            _log.info("this agent was deactivated")
            self.stop()
        return wanted

    def _begin(self, task: Task) -> bool:
        """Begin to work on a task, or give it back; return whether it has a slot now."""
        with self._starting:
            if not self._stopping.is_set() and self._started(task):
                self._taken += 1
                _log.info(
                    "task %s claimed: %s (%s, attempt %d)",
                    task.id,
                    task.title,
                    task.priority,
                    task.attempt,
                )
                return True
        self._give_back(task)
        # The next one would come at once, and have no thread either.
        self._stopping.wait(delay_seconds(4))
        return False

    def _started(self, task: Task) -> bool:
        try:
            self._threads.start(lambda: self._work(task), f"devart-task-{task.id}")
        except RuntimeError as error:  # the system has no more threads for us
            _log.error("could not start a thread for a task: %s", error)
            return False
        return True

    def _work(self, task: Task) -> None:
        task.attempt_state.is_draining = self._stopping.is_set
        self._running.add(task)
        try:
            with self._heartbeat.hold(task):
                outcome = None if self._leaving.is_set() else self._handle(task)
                if outcome is not None:
                    self._deliver_or_fail(task, outcome)
                elif not task.lease_lost.is_set():
                    self._give_back(task)
        except BaseException:  # in the thread of this task nobody else would hear of it
            _log.exception(
                "could not report the outcome of task %s, its lease will expire", task.id
            )
        finally:
            if not (task.reported or self._leaving.is_set()):
                self._report_stopped(task)
            if self._running.remove(task):
                self._free_slot(task)

    def _report_stopped(self, task: Task) -> None:
        try:
            self._client.free_slot(task)
        except Exception as error:  # the slot is also freed when the lease expires
            _log.info("could not report that task %s has stopped: %s", task.id, error)

    def _free_slot(self, task: Task) -> None:
        try:
            self._source.settle(task)
        finally:
            self._release_slots(1)

    def _handle(self, task: Task) -> Outcome | None:
        """Run the handler, and return what came of it; None when the task goes back as it was."""
        try:
            with span(task), in_hand(task), task.attempt_state.handling():
                self._prepare(task)
                result = self._run_handler(task)
                return Outcome(None if task.reported else self._result_form(result))
        except (TaskDeclined, TaskFailed, TaskWaits, TooMany) as end:
            return _as_told(task, end)
        except TaskStopped:
            self._put_off(task, task.stop_reason or "its handler raised TaskStopped")
            return None
        except BudgetRefused as refusal:
            return self._without_money(task, refusal)
        except BaseException as error:  # whatever a handler raises is its task's failure
            return self._failed(task, error)

    def _failed(self, task: Task, error: BaseException) -> Outcome | None:
        refusal = gateway_refusal(error)
        if refusal is not None and refusal.task_status is not None:
            _log.info("task %s is over budget and is now %s", task.id, refusal.task_status)
            task.reported = True
            return Outcome()
        if is_suspended(self._client, task):
            return Outcome()
        if refusal is not None and refusal.code in ("stopped", "paused"):
            self._put_off(task, f"its model calls are {refusal.code}")
            return None
        if refusal is not None and refusal.ended_lease:
            if task.attempt_state.gateway_key is None:
                return _as_told(task, TaskFailed(_STALE_KEY))
            task.lease_lost.set()
        if task.lease_lost.is_set():
            _log.info("the handler of task %s ended after its lease was lost", task.id)
        elif is_outage(error, missed_heartbeat=task.attempt_state.missed_heartbeat):
            _log.warning("requeuing task %s, because devart was unavailable: %s", task.id, error)
            return Outcome(error=describe_error(error), for_now=True)
        else:
            _log.warning("the handler of task %s raised an exception", task.id, exc_info=error)
        wait = seconds_to_wait(error) if refusal is not None else None
        return Outcome(None, describe_error(error), is_retryable(error), wait)

    def _run_handler(self, task: Task) -> object:
        try:
            result = self._runner.run(task)
        except BaseException:
            if self._leaving.is_set():
                # No fault of the task's: keep it in hand for `_give_all_back`, which sets this.
                task.lease_lost.wait()
            if task.attempt_state.interruption is None:
                raise
        if task.attempt_state.interruption is not None:
            raise task.attempt_state.interruption
        return result

    def _without_money(self, task: Task, refusal: BudgetRefused) -> Outcome | None:
        if _passes(refusal, task):
            self._put_off(task, str(refusal))
            return None
        # Says all that there is to say; a task that waits for budget is reported.
        _log.warning("could not reserve money for task %s: %s", task.id, refusal)
        return Outcome(
            None, str(refusal), is_retryable(refusal), _seconds_until(refusal.deferred_until)
        )

    def _put_off(self, task: Task, reason: str) -> None:
        """Leave a task that may not go on for a while to be given back."""
        _log.info("requeuing task %s: %s", task.id, reason)
        # Where the stop does not keep it from being handed out, it would come again at once.
        self._stopping.wait(delay_seconds(4))

    def _prepare(self, task: Task) -> None:
        if self._read_payload is None:
            return
        try:
            task.payload = self._read_payload(task.payload)
        except Exception as error:
            raise TaskFailed(
                f"read_payload rejected the payload: {type(error).__name__}: {text_of(error)}",
                retryable=False,
            ) from error

    def _result_form(self, result: object) -> Any:
        try:
            return marked(self._client.json_form(result, "result"))
        except Exception as error:  # of the hook, or of the result itself
            kind = "" if isinstance(error, (TypeError, ValueError)) else f"{type(error).__name__}: "
            raise TaskFailed(
                f"the handler's result was not accepted: {kind}{text_of(error)}", retryable=False
            ) from error

    def _deliver_or_fail(self, task: Task, outcome: Outcome) -> None:
        try:
            self._deliver(task, outcome)
        except Unauthorized:
            raise
        except Exception as error:  # the API refused it for good
            _log.warning("the API rejected the outcome of task %s: %s", task.id, error)
            self._deliver(task, outcome.refused(error))

    def _deliver(self, task: Task, outcome: Outcome) -> None:
        """Report until the API has heard it, or the task is no longer ours."""
        if task.reported:
            _log.info("task %s was already reported, or is waiting", task.id)
            return
        attempt = 0
        while not task.lease_lost.is_set():
            try:
                state = outcome.report(self._client, task)
            except (Unavailable, ServerError) as error:
                _log.warning(
                    "could not report the outcome of task %s, retrying: %s", task.id, error
                )
                delay = delay_seconds(attempt, cap=_MAX_DELIVERY_PAUSE_SECONDS)
                task.lease_lost.wait(pause_seconds(error, delay))
                attempt += 1
            except (Conflict, Forbidden, NotFound) as error:
                _log.info("the API rejected the outcome of task %s: %s", task.id, error)
                task.lease_lost.set()
            else:
                _log.info("task %s is %s", task.id, state.status)
                return
        if self._leaving.is_set():
            _log.info("task %s was interrupted by the shutdown", task.id)
            return
        if is_suspended(self._client, task):
            _log.info("task %s is waiting, so its outcome is not reported", task.id)
            return
        _log.warning(
            "dropped the outcome of task %s, attempt %d: its lease was lost",
            task.id,
            task.attempt,
        )


def _as_told(task: Task, end: TaskDeclined | TaskFailed | TaskWaits | TooMany) -> Outcome:
    if isinstance(end, TaskWaits):
        _log.info("%s", end)
        return Outcome()  # nothing is told any more: the task has left
    if isinstance(end, TaskDeclined):
        _log.warning("declined task %s: %s", task.id, end)
        return Outcome(error=text_of(end), declined=True)
    if isinstance(end, TooMany):
        _log.warning("task %s is deferred: %s", task.id, end)
        return Outcome(error=text_of(end), for_now=True)
    _log.warning("task %s failed: %s", task.id, end)
    return Outcome(None, text_of(end), end.retryable, end.retry_after)


def _passes(refusal: BudgetRefused, task: Task) -> bool:
    """Whether the task, given back, is handed out again when it may spend again."""
    if task.reported:
        return False
    return refusal.stopped or (refusal.deferred and refusal.service_id == task.service_id)


def _seconds_until(moment: datetime | None) -> float | None:
    if moment is None:
        return None
    seconds = (moment - datetime.now(UTC)).total_seconds()
    return min(max(seconds, 0.0), float(arguments.MAX_RETRY_AFTER_SECONDS))
