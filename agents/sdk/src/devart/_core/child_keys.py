"""The idempotency key of a child task that was given none.

A date may be the current one, which differs between attempts, or data that happens to be today's.
So the key ignores all dates and times, and `check_times` compares them with the child's.
"""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping
from typing import Any

from devart._core.errors import TaskFailed
from devart._core.models import Task, TaskRecord
from devart._core.present import TIME, Present
from devart._core.reruns import note_effect, recall

_TEXTS = ("title", "description", "payload")


def derived_key(parent: Task[Any], content: Mapping[str, Any]) -> str:
    """Return a key from the enclosing step or tool call, the content, and its number there."""
    attempt = parent.attempt_state
    texts = TIME.sub("<time>", _text([content[name] for name in _TEXTS]))
    others = _text({name: it for name, it in content.items() if name not in _TEXTS})
    digest = hashlib.sha256((texts + others).encode()).digest()
    enclosing = attempt.enclosing()
    owner = enclosing[-1] if enclosing else attempt
    number = recall(("child", digest), lambda: owner.next_occurrence(digest))
    note_effect()
    place = json.dumps([[work.key for work in enclosing], number]).encode()
    name = hashlib.sha256(digest + place).hexdigest()[:32]
    # The database drops the last part, which keeps the API from returning a stored response.
    return f"devart:child:{parent.id}:{name}@{secrets.randbits(48)}"


def check_times(parent: Task[Any], content: Mapping[str, Any], child: TaskRecord) -> None:
    """Fail the task if the content has a time that is neither the child's nor the current one."""
    wanted = Present(parent.attempt_state.started).masked(_text([content[it] for it in _TEXTS]))
    stored = _text([getattr(child, it) for it in _TEXTS])
    for time in TIME.finditer(wanted):
        if time[0] not in stored:
            raise TaskFailed(
                f'An earlier attempt created the child "{child.title}" with another time than'
                f" {time[0]}. Give each child a key, and compute its times in a step.",
                retryable=False,
            )


def _text(value: object) -> str:
    return json.dumps(value, sort_keys=True, default=repr)
