"""Running a handler against a task's exported record."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from pathlib import Path
from typing import Any

from devart._core.floats import with_floats
from devart._core.models import Task
from devart._core.task_in_hand import in_hand
from devart._logs.buffer import buffers
from devart._streams.streams import flush_stream_before
from devart._transport.transport import Patience
from devart._worker.at_work import of_agent
from devart._worker.handler import HandlerRunner
from devart.testing._comparison import Comparison
from devart.testing._loopback import KEY, listener
from devart.testing._playback import Playback, RecordMismatch
from devart.testing._record_file import read_record
from devart.testing._sample_task import make_task


class Recording:
    """A file from `devart task export`, against which a test runs a handler without a server.

    ::

        os.environ.update(offline_environment())
        from support import handle

        recording = Recording("refund.json")
        assert recording.run(handle, tools=["look_up"]) == recording.result

    Raises:
        OSError: the file cannot be opened.
        ValueError: the file is damaged, or has calls of a tool server.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._record = read_record(Path(path))
        for call in self._record["tool_calls"]:
            if call["server"] is not None:
                raise ValueError(
                    f"the record {path} has a call of the tool server {call['server']}, which a "
                    "test cannot replay. Debug the task with `devart task fork`"
                )

    @property
    def result(self) -> Any:
        """The recorded task's result. JSON numbers with a fraction are floats."""
        return with_floats(self._record["task"]["result"])

    def run(
        self,
        handler: Callable[[Task[Any]], Any],
        *,
        tools: Collection[str] = (),
        steps: Collection[str] = (),
        ignore_text: Collection[str | re.Pattern[str]] = (),
        ignore_fields: Collection[str] = (),
        allow_unused: bool = False,
        input_files: Mapping[str, bytes | str] | None = None,
        **fields: Any,
    ) -> Any:
        """Run the handler once on the recorded task, and return its result or raise its error.

        Args:
            handler: a plain or async function that takes a `Task`.
            tools: the wrapped tools that really run. The others are replayed.
            steps: the steps that really run. The others are replayed.
            ignore_text: regular expressions whose matches may differ, such as a time.
            ignore_fields: paths that may differ, such as `tools` or `messages[0].content`.
            allow_unused: whether the handler may leave recorded calls unused.
            input_files: the contents of the task's input files by name, which a record lacks.
            fields: attributes of `Task` that replace the recorded ones, such as `payload`.

        Raises:
            RecordMismatch: a request differs from the record, or recorded calls are left over.
            RuntimeError: the variables of `offline_environment` are not set.
            TypeError, ValueError: an argument is invalid.
        """
        if any(isinstance(it, str) for it in (tools, steps, ignore_text, ignore_fields)):
            raise TypeError("tools, steps, ignore_text and ignore_fields take lists, not strings")
        if unknown := set(tools) - {call["tool"] for call in self._record["tool_calls"]}:
            raise ValueError(f"the record has no call of {', '.join(sorted(map(str, unknown)))}")
        if input_files is None and self._record["files"]:
            raise ValueError("the task had input files: pass their contents as input_files")
        if os.environ.get("DEVART_API_URL") != listener().url:
            raise RuntimeError(
                "call os.environ.update(offline_environment()) before importing the agent"
            )
        recorded = {
            it: self._record["task"][it] for it in ("id", "title", "description", "payload")
        }
        task = make_task(**{**with_floats(recorded), **fields})
        comparison = Comparison(ignore_fields, ignore_text)
        playback = Playback(self._record, comparison, tools, steps, input_files or {})
        with (
            listener().serving(playback.respond),
            _as_worker(),
            contextlib.closing(HandlerRunner(handler)) as runner,
            in_hand(task),
            task.attempt_state.handling(),
        ):
            try:
                result = runner.run(task)
            finally:
                buffers.flush_all()
                flush_stream_before("/status", {"lease_token": task.lease_token}, Patience())
                # A framework may have wrapped or swallowed these.
                if error := playback.failure or task.attempt_state.interruption:
                    raise error.with_traceback(None) from None
        if playback.unused and not allow_unused:
            labels = ", ".join(entry.label for entry in playback.unused)
            raise RecordMismatch(
                f"recorded calls are left over: {labels}. If they are inside a tool or step, name "
                "it in tools= or steps=, or pass allow_unused=True"
            )
        return result


@contextlib.contextmanager
def _as_worker() -> Iterator[None]:
    """Make the agent's clients refuse a tool in a thread without a task, which would really run."""
    at_work = of_agent(listener().url, KEY)
    at_work.begin()
    try:
        yield
    finally:
        at_work.end()
