"""Makes one attempt at the task with a workspace. 0.9.0's SDK made the first with this code."""

import sys
from typing import Any

from devart import Client, Task


def edit() -> None:
    """Write a text that differs between the attempts, unless the call is replayed."""
    (sdk.workspace() / "notes.txt").write_text(sys.argv[3])


def send() -> str:
    """Return the text that the approved call finds."""
    return (sdk.workspace() / "notes.txt").read_text()


def handle(_: Task[Any]) -> str:
    """Edit the notes, and wait for the approval to send them."""
    sdk.workspace()
    sdk.tool(edit, effect="idempotent")()
    return sdk.tool(send, approval=True)()


with Client(sys.argv[1], sys.argv[2]) as sdk:
    sdk.run(handle, 1)
