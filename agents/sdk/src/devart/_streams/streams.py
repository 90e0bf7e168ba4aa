"""A handler's calls that write its task's stream."""

from __future__ import annotations

import os
from typing import Any
from weakref import WeakValueDictionary

from devart._core.errors import LeaseLost, TaskWaits
from devart._core.models import Task
from devart._core.task_in_hand import given_or_in_hand
from devart._streams.sender import Output, Sender, lease_lost
from devart._streams.short_chunks import short_chunk, size_of
from devart._transport.calls import Calls
from devart._transport.transport import Patience

_MAX_CHUNK_BYTES = 256 * 1024
_NEED_NO_FLUSH = ("/logs", "/extend-lease", "/gateway", "/release")
# A refused stream stops these. It never keeps finished work or a failure from being recorded.
_CONTINUE_THE_TASK = ("/wait", "/proposal", "/questions", "/approvals", "/begin", "/tool-calls")

# By process and lease token, because another client may end the attempt.
_outputs: WeakValueDictionary[tuple[int, str], Output] = WeakValueDictionary()


class Streams(Calls):
    """Output streams. A part of `Client`."""

    _senders: dict[int, Sender]

    def stream(self, chunk: object, *, task: Task[Any] | None = None) -> None:
        """Send text or JSON to the task's readers. It returns at once; chunks go out in batches.

        Every attempt writes its whole answer, and readers see it once. A replayed step or tool
        keeps its chunks. The ids of the AI SDK's messages and parts are replaced by stable ones.

        While a `once` step or tool runs, a lost lease or a full stream only drops the chunk, so
        that the work is not left half done. The error is raised afterwards.

        Args:
            chunk: up to 256 KiB; see `json_form`. NUL and lone surrogates are escaped. A surrogate
                pair that is split between two texts or deltas is joined. A larger tool chunk of the
                AI SDK is shortened.
            task: None for the running handler's task.

        Raises:
            InvalidArgument: earlier chunks were over the stream's limit. The task cannot complete.
            LeaseLost: the task was cancelled, or its lease was lost.
            RuntimeError: there is no current task, or another process claimed it.
            TypeError, ValueError: the chunk is not JSON serializable or is too large.
        """
        task = given_or_in_hand(task)
        output = self._output(task)
        # Also beside `once` work: a framework cancels its tools when its reader raises.
        if not any(work.is_once for work in task.attempt_state.running.copy()):
            _check_open(task, output)
        for ready in output.pairs.joined(chunk):
            self._write(task, output, ready)

    def _write(self, task: Task[Any], output: Output, chunk: object) -> None:
        form = self.json_form(chunk, "chunk", escape=True, any_keys=True)
        if (size := size_of(form)) > _MAX_CHUNK_BYTES:
            form = short_chunk(form)
            if size_of(form) > _MAX_CHUNK_BYTES:
                raise ValueError(
                    f"chunk is {size} bytes, over the limit of 256 KiB: use write_file"
                )
        keys = [work.key for work in task.attempt_state.enclosing()]
        self._queue(output, {"chunk": output.ids.stable(form, keys), **_within(task)})

    def _replay_stream(self, task: Task[Any], scope: str) -> None:
        self._queue(self._output(task), {"replay": scope, **_within(task, scope)})

    def _queue(self, output: Output, item: dict[str, Any]) -> None:
        output.sender.add(output, item)

    def _output(self, task: Task[Any]) -> Output:
        process, outputs = os.getpid(), task.attempt_state.outputs
        if task.attempt_state.process_id != process:
            # Its offsets would repeat those of the other process, and the API would drop chunks.
            raise RuntimeError("only the process that claimed a task can write its stream")
        key = process, task.lease_token
        if key not in outputs:
            sender = self._senders.setdefault(process, Sender(self))
            _outputs[key] = outputs.setdefault(key, Output(task, sender))
        output: Output = outputs[key]
        return output


def flush_stream_before(path: str, body: object, patience: Patience) -> None:
    """Send a lease's chunks before a request under it, which may end a step or the lease."""
    if not isinstance(body, dict) or path.endswith(_NEED_NO_FLUSH):
        return
    if (output := _outputs.get((os.getpid(), str(body.get("lease_token"))))) is None:
        return
    if path.endswith("/status"):
        for chunk in output.pairs.rest():
            output.sender.add(output, {"chunk": output.ids.stable(chunk, ())})
    output.sender.flush(output, patience.answer_seconds + patience.retry_seconds)
    continues = path.endswith(_CONTINUE_THE_TASK) or body.get("status") == "DONE"
    if continues and output.error and not isinstance(output.error, LeaseLost):
        raise output.error


def _check_open(task: Task[Any], output: Output) -> None:
    if task.attempt_state.waits:
        raise TaskWaits(f"task {task.id} is waiting")
    if isinstance(output.error, LeaseLost):
        task.lease_lost.set()
    if task.reported or task.lease_lost.is_set():
        raise lease_lost(task)
    if output.error is not None:
        raise output.error


def _within(task: Task[Any], own: str | None = None) -> dict[str, list[str]]:
    scopes = [work.call_id or work.key for work in task.attempt_state.enclosing()]
    others = [scope for scope in scopes if scope != own]
    return {"within": others} if others else {}
