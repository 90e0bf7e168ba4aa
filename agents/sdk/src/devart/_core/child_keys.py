"""The idempotency key of a child task that was given none."""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping
from typing import Any

from devart._core.models import Task
from devart._core.present import Present


def derived_key(parent: Task[Any], content: Mapping[str, Any]) -> str:
    """Return a key from the enclosing step or tool call, the content, and its number there."""
    attempt = parent.attempt_state
    text = json.dumps(content, sort_keys=True, default=repr)
    digest = hashlib.sha256(Present(attempt.started).masked(text).encode()).digest()
    enclosing = attempt.enclosing()
    number = (enclosing[-1] if enclosing else attempt).next_occurrence(digest)
    place = json.dumps([[work.key for work in enclosing], number]).encode()
    name = hashlib.sha256(digest + place).hexdigest()[:32]
    # The database drops the last part, which keeps the API from returning a stored response.
    return f"devart:child:{parent.id}:{name}@{secrets.randbits(48)}"
