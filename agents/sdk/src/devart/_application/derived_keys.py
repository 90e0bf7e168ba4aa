"""Starting a run or a task once, when a handler that gives no key runs again."""

from __future__ import annotations

import hashlib
import json
import uuid
from collections.abc import Callable

from devart._core.errors import Conflict, StepRefused
from devart._core.present import TIME, Present
from devart._core.reruns import note_effect, recall
from devart._core.task_in_hand import task_in_hand


def start_once[T](subject: str, content: bytes, start: Callable[[str], T]) -> T:
    """Call `start` with a key. In a handler it is derived as for a child, and is otherwise random.

    The key ignores dates and times, so the API refuses a repetition in which only they differ.
    """
    if (task := task_in_hand()) is None:
        return start(str(uuid.uuid4()))
    attempt = task.attempt_state
    text = json.dumps([subject, json.loads(content, parse_float=str)], sort_keys=True)
    timeless = Present(attempt.started).masked(TIME.sub("<time>", text))
    digest = hashlib.sha256(timeless.encode()).digest()
    enclosing = attempt.enclosing()
    owner = enclosing[-1] if enclosing else attempt
    number = recall(("start", digest), lambda: owner.next_occurrence(digest))
    note_effect()
    place = json.dumps([[work.key for work in enclosing], number]).encode()
    try:
        return start(f"devart:start:{task.id}:{hashlib.sha256(digest + place).hexdigest()[:32]}")
    except Conflict as conflict:
        if conflict.code != "duplicate":
            raise
        problem = (
            f"an earlier attempt started {subject} with another time, file or order of fields: "
            "start it in a step, or compute those values in one"
        )
        raise attempt.interrupt(StepRefused(problem)) from conflict
