"""Running a graph to its end, from the same checkpoint in every attempt."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from langchain_core.runnables import RunnableConfig
from langgraph.checkpoint.base import BaseCheckpointSaver
from langgraph.types import Command, GraphOutput, Interrupt

from devart._core.errors import StepRefused, TaskWaits
from devart._core.reruns import reruns
from devart._core.task_in_hand import task_in_hand
from devart.async_agent import AsyncAgentSDK
from devart.client import Client
from devart.langchain._nodes import Nodes
from devart.langchain._open_calls import with_missing_results
from devart.langchain._parallel_tools import ParallelTools
from devart.langchain._questions import ask
from devart.langchain._rewind import rewind
from devart.langchain._store import RecordedStore
from devart.langchain._subgraphs import Subgraphs

Answer = Callable[[Interrupt, str], Any]


def invoke(
    sdk: Client | AsyncAgentSDK,
    graph: Any,
    state: Any,
    config: RunnableConfig,
    *,
    answer: Answer | None = None,
    **options: Any,
) -> Any:
    """Run a graph in the current task, and return its output. Each interrupt becomes a question.

    Every attempt starts at the checkpoint before this task's input, and replays model calls, tools,
    steps, answers and the use of the graph's store. Other code in the nodes runs again.

    Args:
        sdk: the agent's client.
        graph: a compiled graph with a checkpointer.
        state: its input.
        config: its config, with a `thread_id` that is the same in every attempt.
        answer: a plain function that returns the value with which to resume an interrupt. It takes
            the interrupt, and a `key` for `ask` or `request_approval`. None asks the customer.
        options: other arguments of the graph's `invoke`, such as `context`.

    Raises:
        StepRefused: the graph cannot be rewound, or it stopped at a breakpoint.
        TaskFailed: a question expired or was declined.
        TaskWaits: the task now waits. Let it propagate.
    """
    run = _Run(sdk, graph, config, answer)
    state, config = run.start(state)
    while True:
        with run.nodes.one_pass(), run.tools.one_pass(), run.subgraphs.one_pass():
            output = run.graph.invoke(state, config, **options)
        if config.get("max_concurrency") != 1:  # An async ToolNode ignores this limit.
            run.tools.check(will_resume=run.nodes.can_resume())
        state, config = run.resume(output), run.config
        if state is None:
            return output


async def ainvoke(
    sdk: Client | AsyncAgentSDK,
    graph: Any,
    state: Any,
    config: RunnableConfig,
    *,
    answer: Answer | None = None,
    **options: Any,
) -> Any:
    """Async `invoke`. It calls `answer` in a thread."""
    run = _Run(sdk, graph, config, answer)
    state, config = await run.client._in_thread(partial(run.start, state))
    while True:
        with run.nodes.one_pass(), run.tools.one_pass(), run.subgraphs.one_pass():
            output = await run.graph.ainvoke(state, config, **options)
        await run.tools.finish()
        run.tools.check(will_resume=run.nodes.can_resume())
        state, config = await run.client._in_thread(partial(run.resume, output)), run.config
        if state is None:
            return output


class _Run:
    """The blocking parts of a run. LangGraph's async checkpointers accept calls from threads."""

    def __init__(
        self, sdk: Client | AsyncAgentSDK, graph: Any, config: RunnableConfig, answer: Answer | None
    ) -> None:
        if (task := task_in_hand()) is None:
            raise RuntimeError("no current task in this thread: run the graph in a handler")
        if task.attempt_state.enclosing() or reruns.get():
            raise StepRefused("in a tool, a step or a node, call the graph's own invoke")
        if not isinstance(graph.checkpointer, BaseCheckpointSaver):
            raise StepRefused("the graph has no checkpointer: give it one, such as InMemorySaver()")
        if (thread_id := config.get("configurable", {}).get("thread_id")) is None:
            raise StepRefused('the config has no thread: pass {"configurable": {"thread_id": ...}}')
        if inspect.iscoroutinefunction(answer):
            raise StepRefused("answer must be a plain function, which ainvoke calls in a thread")
        self.client = sdk.sdk if isinstance(sdk, AsyncAgentSDK) else sdk
        self.config = config.copy()
        self.config["configurable"] = {**config["configurable"], "thread_id": str(thread_id)}
        self.nodes = Nodes(task.attempt_state, str(thread_id))
        self.tools = ParallelTools(task)
        self.subgraphs = Subgraphs(task.attempt_state)
        self.graph = graph
        if graph.store is not None:
            serde = graph.checkpointer.serde
            store = RecordedStore(graph.store, serde, self.client, task, self.nodes)
            self.graph = graph.copy({"store": store})
        self._task = task
        self._answer = answer or partial(ask, self.client)

    def start(self, state: object) -> tuple[Any, RunnableConfig]:
        """Return the input and the config of the first pass."""
        if state is None or isinstance(state, Command):
            raise StepRefused("pass the graph's input: devart.langchain resumes it by itself")
        config = self.config
        checkpoint, marks = rewind(self.client, self._task, self.graph.checkpointer, config)
        config["metadata"] = {**config.get("metadata", {}), **marks}
        config["configurable"].pop("checkpoint_id", None)
        config = {**config, "configurable": {**config["configurable"], "checkpoint_id": checkpoint}}
        return with_missing_results(self.graph, state, config), config

    def resume(self, output: object) -> Command[Any] | None:
        """Return the input of the next pass, or None if the graph has ended."""
        attempt = self._task.attempt_state
        if attempt.waits:
            raise TaskWaits(f"task {self._task.id} is waiting")
        if attempt.interruption is not None:
            raise attempt.interruption
        interrupts = output.interrupts if isinstance(output, GraphOutput) else ()
        if isinstance(output, Mapping):
            interrupts = output.get("__interrupt__", ())
        if not interrupts:
            for unfinished in self.graph.get_state(self.config).tasks:
                raise StepRefused(
                    f"the graph stopped at node {unfinished.name} without a question: use "
                    "interrupt() instead of a breakpoint, and the default stream_mode"
                )
            return None
        self.nodes.check_model_calls()
        if self.nodes.can_resume():
            self.subgraphs.check()
        by_key = {self.nodes.keys[it.id]: it for it in interrupts}
        answers = {by_key[key].id: self._answer(by_key[key], key) for key in sorted(by_key)}
        if not self.nodes.can_resume():
            # Nobody emits this. The next attempt replays the finished work from its first pass.
            self.client.wait_for_event("langgraph.rewind", min(by_key), timeout=1)
            raise StepRefused(
                "an interrupt follows a tool that contains an interrupt or a subgraph and is not "
                "replayed: move the tool into a node of its own"
            )
        return Command(resume=answers)
