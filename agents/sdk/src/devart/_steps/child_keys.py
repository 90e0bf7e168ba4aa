"""Finding or creating a child task that was given no key.

A date may be the current one, which differs between attempts, or data that happens to be today's.
So the key ignores all dates and times, and a user decides if the child has another date.
"""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Callable, Mapping
from typing import Any

from devart._core.errors import TaskFailed
from devart._core.models import Task, TaskRecord
from devart._core.present import TIME, Present
from devart._core.reruns import note_effect, recall
from devart._steps.approvals import Approvals

_TEXTS = ("title", "description", "payload")


def child_without_key(
    client: Approvals,
    parent: Task[Any],
    content: Mapping[str, Any],
    create: Callable[[str], TaskRecord],
) -> TaskRecord:
    """Call `create` with a key from the enclosing work, the content, and its number there."""
    attempt = parent.attempt_state
    wanted = _text([content[name] for name in _TEXTS])
    others = _text({name: it for name, it in content.items() if name not in _TEXTS})
    digest = hashlib.sha256((TIME.sub("<time>", wanted) + others).encode()).digest()
    enclosing = attempt.enclosing()
    owner = enclosing[-1] if enclosing else attempt
    numbers = recall(("child", digest), lambda: [owner.next_occurrence(digest)])
    note_effect()

    def find() -> TaskRecord:
        place = json.dumps([[work.key for work in enclosing], numbers[-1]]).encode()
        name = hashlib.sha256(digest + place).hexdigest()[:32]
        # The database drops the last part, which keeps the API from returning a stored response.
        return create(f"devart:child:{parent.id}:{name}@{secrets.randbits(48)}")

    child = find()
    dates = _dates(wanted)
    if _dates(_stored(child)) != dates and _is_other_child(client, parent, dates, child):
        while _dates(_stored(child)) != dates:
            numbers.append(owner.next_occurrence(digest))
            child = find()
        # The children of other dates remain for later calls to find.
        while len(numbers) > 1:
            owner.release_occurrence(digest, numbers.pop(0))
    _check_times(parent, wanted, child)
    return child


def _check_times(parent: Task[Any], wanted: str, child: TaskRecord) -> None:
    """Fail the task if the content has a time that is neither the child's nor the current one."""
    stored = _stored(child)
    for time in TIME.finditer(Present(parent.attempt_state.started).masked(wanted)):
        if time[0] != time[1] and time[0] not in stored:
            raise _needs_key(child, time[0])


def _is_other_child(
    client: Approvals, parent: Task[Any], dates: list[str], child: TaskRecord
) -> bool:
    """Ask a user. The task fails inside a step, where it cannot wait, and without an answer."""
    earlier, now = (", ".join(dict.fromkeys(it)) for it in (_dates(_stored(child)), dates))
    if not all(work.call_id for work in parent.attempt_state.enclosing()):
        raise parent.attempt_state.interrupt(_needs_key(child, now))
    # The action omits the new date, which may change again before the answer arrives.
    others = _dates(Present(parent.attempt_state.started).masked(now, dates=True))
    day = "the current date" if all(it in earlier for it in others) else "another date"
    action = f'Create a child for {day}, besides "{child.title}" ({child.id}) for {earlier}'
    approval = client.request_approval(
        action,
        key=f"child {child.id}",
        summary=f"Is this the same child task? It now has the date {now[:118]}, and an earlier "
        "attempt created it with another. Approve to get a child for each new date, or reject to "
        "use the earlier one. The answer also applies if the date changes again.",
        workspace=False,
        task=parent,
    )
    if approval.decision not in ("approve", "reject"):
        raise parent.attempt_state.interrupt(_needs_key(child, now))
    if approval.approved and not approval.used:
        client.use_approval(approval, action, completes=True, task=parent)
    return approval.approved


def _needs_key(child: TaskRecord, time: str) -> TaskFailed:
    return TaskFailed(
        f'An earlier attempt created the child "{child.title}" with another time than {time}. '
        "Give each child a key, and compute its times in a step.",
        retryable=False,
    )


def _dates(text: str) -> list[str]:
    """Return the dates that have no time."""
    return sorted(it[0] for it in TIME.finditer(text) if it[0] == it[1])


def _stored(child: TaskRecord) -> str:
    return _text([getattr(child, name) for name in _TEXTS])


def _text(value: object) -> str:
    return json.dumps(value, sort_keys=True, default=repr)
