"""Following a graph's nodes, which LangGraph runs again from the top after each interrupt.

LangGraph's ids are new in each attempt, so a node is known by its place in the run.
"""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import threading
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any, NamedTuple, TypeVar, cast
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.runnables import ensure_config
from langchain_core.tracers.context import register_configure_hook
from langgraph.errors import GraphInterrupt

from devart._core.attempt import Attempt, Work
from devart._core.errors import StepRefused, TaskFailed
from devart._core.reruns import Effect, reruns
from devart._core.step_names import awaited_by_caller, caller_line

_T = TypeVar("_T")

_handler: ContextVar[Any] = ContextVar("devart_nodes", default=None)
register_configure_hook(_handler, inheritable=True)


class _Level(NamedTuple):
    graph: str
    step: int
    node: str


# A node of the top graph, then one of each subgraph.
_Place = tuple[_Level, ...]


class Nodes(BaseCallbackHandler):
    """The `Reruns` of one run of a graph. A pass lasts until the graph is interrupted or ends.

    Attributes:
        keys: by an interrupt's id, a key that is the same in every attempt.
    """

    run_inline = raise_error = True

    def __init__(self, attempt: Attempt, thread_id: str) -> None:
        self.keys: dict[str, str] = {}
        self._attempt = attempt
        self._thread_id = thread_id
        self._name = thread_id, attempt.next_occurrence(f"graph {thread_id}".encode())
        self._caller = caller_line()
        self._lock = threading.RLock()
        self._places: dict[str, _Place] = {}
        self._subgraphs: dict[Hashable, dict[str, int]] = defaultdict(dict)
        self._interrupts: Counter[Hashable] = Counter()
        self._made: dict[Hashable, Any] = {}
        # The keys in `_made` of the calls that may be each other's repetition.
        self._effects: dict[Hashable, list[tuple[Hashable, int]]] = defaultdict(list)
        self._last_use: dict[Hashable, _Place] = {}
        # The tools and steps of each node that contain an interrupt or a subgraph.
        self._containers: dict[_Place, set[Work]] = defaultdict(set)
        self._have_acted: set[_Place] = set()
        self._start_pass()

    def _start_pass(self) -> None:
        self._runs: dict[UUID, _Place] = {}
        # By the id of a runnable, the model's tool call that it serves.
        self._tool_calls: dict[UUID | None, str | None] = {}
        self._node_runs: dict[_Place, UUID] = {}
        self._failures: dict[_Place, BaseException] = {}
        self._uses: dict[Hashable, list[object]] = defaultdict(list)
        self._paused: set[Work] = set()
        self._interrupted: set[_Place] = set()
        self._model_calls: list[tuple[_Place, str, set[Work]]] = []

    @contextlib.contextmanager
    def one_pass(self) -> Iterator[None]:
        """Invoke the graph in this block."""
        self._start_pass()
        with contextlib.ExitStack() as undo:
            undo.callback(reruns.reset, reruns.set(self))
            undo.callback(_handler.reset, _handler.set(self))
            yield

    def check_model_calls(self) -> None:
        """Raise if resuming would call a model again, whose new response nobody has approved."""
        for place, node, enclosing in self._model_calls:
            if place in self._interrupted and enclosing <= self._paused:
                raise StepRefused(
                    f"node {node} calls a model before interrupt(), and would get another response "
                    "after the answer: move the call into a step or an earlier node"
                )

    def can_resume(self) -> bool:
        """Return False if a node would skip interrupts or subgraphs, which LangGraph numbers."""
        return all(self._containers[place] <= self._paused for place in self._interrupted)

    def recall(self, key: Hashable, make: Callable[[], _T], effect: Effect | None = None) -> _T:
        """See `Reruns`."""
        with self._lock:
            if not (place := self._place(ensure_config()["metadata"])):
                return make()
            callers = self._uses[use := (place, self._work_key(), key)]
            callers.append(caller_line())
            if (use, len(callers)) not in self._made:
                if effect:
                    self._add_effect(place, effect, (use, len(callers)))
                # Nodes have their own threads and asyncio tasks, but can repeat a name in order.
                is_in_order = (
                    len(set(callers)) == 1
                    and not self._attempt.enclosing_calls()
                    and _are_in_order(self._last_use.get(key, ()), place)
                )
                with awaited_by_caller(self._caller if is_in_order else None):
                    self._made[use, len(callers)] = make()
                self._last_use[key] = place
            return cast(_T, self._made[use, len(callers)])

    def _add_effect(self, place: _Place, effect: Effect, call: tuple[Hashable, int]) -> None:
        """Refuse a repetition that the API cannot see, since both calls are in one attempt."""
        run_id = getattr(ensure_config().get("callbacks"), "parent_run_id", None)
        calls = self._effects[place, self._work_key(), self._tool_calls.get(run_id), effect]
        if any(len(self._uses[use]) < number for use, number in calls):
            raise self._attempt.interrupt(
                StepRefused(
                    f"a node ran again after interrupt(), and called the once tool {effect.tool} "
                    "with other arguments, which may repeat its effect: compute values that vary "
                    "in a step, or give the tool identified_by if the calls are for different items"
                )
            )
        calls.append(call)

    def unique_name(self, subject: str) -> str:
        """Name this use of `subject` by the calling node, alike in every pass and attempt."""

        def make() -> str:
            # Without the numbers of the graph's steps, which change if a deploy adds a node.
            nodes = [(it.graph, it.node) for it in self._place(ensure_config()["metadata"])]
            digest = hashlib.sha256(ascii([nodes, self._work_key(), subject]).encode())
            return f"{digest.hexdigest()[:16]} {self._attempt.next_occurrence(digest.digest())}"

        return self.recall(("name", subject), make)

    def pauses(self, error: BaseException, work: Work) -> bool:
        """See `Reruns`."""
        if not isinstance(error, GraphInterrupt):
            return False
        with self._lock:
            place = self._place(ensure_config()["metadata"])
            self._paused.add(work)
            self._containers[place].add(work)
            self._note_interrupts(error, place, work.key)
        return True

    def note_effect(self) -> None:
        """See `Reruns`."""
        with self._lock:
            place = self._place(ensure_config()["metadata"])
            self._have_acted.update(place[: depth + 1] for depth in range(len(place)))

    def on_chain_start(self, *_: Any, run_id: UUID, **details: Any) -> None:
        """Note the place of a node, or of a runnable inside it."""
        with self._lock:
            place = self._runs[run_id] = self._place(metadata := details.get("metadata") or {})
            self._node_runs.setdefault(place, run_id)
            self._tool_calls[run_id] = self._tool_calls.get(details.get("parent_run_id"))
            if (error := self._failures.get(place)) is not None and not self._attempt.waits:
                problem = (
                    f"node {metadata['langgraph_node']} failed after an effect that its "
                    f"retry_policy would repeat, so the task must be retried instead: {error!r}"
                )
                raise self._attempt.interrupt(TaskFailed(problem, retryable=True)) from error

    def on_tool_start(self, *_: Any, run_id: UUID, **details: Any) -> None:
        """Note a tool call, since those of one node can run in any order."""
        with self._lock:
            outer = self._tool_calls.get(details.get("parent_run_id"))
            self._tool_calls[run_id] = details.get("tool_call_id") or outer

    def on_llm_start(self, *_: Any, **details: Any) -> None:
        """Note where a model is called."""
        metadata = details.get("metadata") or {}
        with self._lock:
            place, enclosing = self._place(metadata), set(self._attempt.enclosing())
            self._model_calls.append((place, metadata.get("langgraph_node", ""), enclosing))

    on_chat_model_start = on_llm_start

    def on_chain_error(self, error: BaseException, *, run_id: UUID, **_: Any) -> None:
        """Note where an interrupt comes from, or that a node has failed after an effect."""
        with self._lock:
            place = self._runs.get(run_id, ())
            if isinstance(error, GraphInterrupt):
                self._note_interrupts(error, place, "")
            elif self._node_runs.get(place) == run_id:
                del self._node_runs[place]
                if place in self._have_acted:
                    self._failures[place] = error

    def _note_interrupts(self, error: GraphInterrupt, place: _Place, work_key: str) -> None:
        self._interrupted.add(place)
        for interrupt in error.args[0]:
            if interrupt.id not in self.keys:
                self._interrupts[place, work_key] += 1
                parts = [
                    self._name,
                    *map(tuple, place),
                    work_key,
                    self._interrupts[place, work_key],
                ]
                digest = hashlib.sha256(ascii(parts).encode()).hexdigest()
                self.keys[interrupt.id] = f"interrupt {digest[:16]}"

    def _work_key(self) -> str:
        return "".join(work.key for work in self._attempt.enclosing()[-1:])

    def _place(self, metadata: Mapping[str, Any]) -> _Place:
        if not (namespace := metadata.get("langgraph_checkpoint_ns")):
            return ()
        if namespace not in self._places:
            parent, graph = self._graph(namespace)
            if str(metadata.get("thread_id", self._thread_id)) != self._thread_id:
                graph = namespace  # A graph with its own thread is never resumed from here.
            node = f"{metadata['langgraph_node']} {metadata['langgraph_path']}"
            self._places[namespace] = (*parent, _Level(graph, metadata["langgraph_step"], node))
        return self._places[namespace]

    def _graph(self, namespace: str) -> tuple[_Place, str]:
        """Return the node that runs a node's graph, and the graph's name there.

        A namespace is like `outer:ID|inner:ID`, or `outer:ID|1|inner:ID` for a second subgraph.
        """
        outer = namespace.split("|")[:-1]
        numbers = list(itertools.takewhile(str.isdigit, reversed(outer)))
        outer = outer[: len(outer) - len(numbers)]
        if outer and ":" not in outer[-1]:
            raise self._attempt.interrupt(
                StepRefused(
                    f"the subgraph in node {outer[-1]} has checkpointer=True, so it cannot be "
                    "rewound: compile it without that, and keep its memory in the parent's state"
                )
            )
        parent = self._places.get("|".join(outer), ())
        self._containers[parent].update(self._attempt.enclosing())
        # LangGraph's own number changes when a replayed tool skips a subgraph.
        seen = self._subgraphs[parent, self._work_key()]
        return parent, f"{self._work_key()} {seen.setdefault(' '.join(numbers), len(seen))}"


def _are_in_order(earlier: _Place, later: _Place) -> bool:
    for one, other in zip(earlier, later, strict=False):
        if one != other:
            return one.graph == other.graph and one.step < other.step
    return True
