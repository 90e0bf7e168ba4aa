"""For the tests of agents: tasks without a server."""

from devart.testing._rehearsal import Rehearsal
from devart.testing._sample_task import make_task

__all__ = ["Rehearsal", "make_task"]
