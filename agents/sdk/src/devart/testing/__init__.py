"""For the tests of agents: tasks without a server."""

from devart.testing._loopback import offline_environment
from devart.testing._playback import RecordMismatch
from devart.testing._recording import Recording
from devart.testing._rehearsal import Rehearsal
from devart.testing._sample_task import make_task

__all__ = ["RecordMismatch", "Recording", "Rehearsal", "make_task", "offline_environment"]
