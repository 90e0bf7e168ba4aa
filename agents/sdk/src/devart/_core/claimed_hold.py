"""Who has the money that came with a task."""

from __future__ import annotations

import os
import threading
import uuid

# The program may have ended the threads that would put it back.
_RETURN_SECONDS = 60.0


class ClaimedHold:
    """Whether a block has taken over what a claim set aside, which one block may.

    A copy of the task in the same process shares it; one in another process knows what was known
    when it was sent. So the API decides which of them may spend it: the first whose call goes out.
    """

    def __init__(self, taken: bool = False, may_be_wider: bool = False) -> None:
        self._taken = taken
        self.may_be_wider = may_be_wider
        """Whether it was to be widened, and may hold more than the task's estimate since."""
        self._lock = threading.Lock()
        self._name = uuid.uuid4()
        self._is_back = threading.Event()
        self._is_back.set()

    @property
    def taken(self) -> bool:
        """Whether a block has it, or had it."""
        return self._taken

    @property
    def call_key(self) -> str:
        """Names the call for which this process spends it."""
        return f"{self._name}-{os.getpid()}"

    @property
    def comes_back(self) -> bool:
        """Whether a block has it that was cancelled before it began."""
        return not self._is_back.is_set()

    def expect(self, is_back: threading.Event) -> None:
        """Say that such a block has it, until the event is set."""
        self._is_back = is_back

    def wait(self) -> None:
        """Wait until no such block has it."""
        self._is_back.wait(_RETURN_SECONDS)

    def take(self) -> bool:
        """Take it over; False when another block was first."""
        with self._lock:
            was_free, self._taken = not self._taken, True
        return was_free

    def put_back(self) -> None:
        """Leave it to the next block, unused."""
        self._taken = False

    def __copy__(self) -> ClaimedHold:
        return self

    def __deepcopy__(self, _: object) -> ClaimedHold:
        return self

    def __reduce__(self) -> tuple[type[ClaimedHold], tuple[bool, bool]]:
        return ClaimedHold, (self._taken, self.may_be_wider)
