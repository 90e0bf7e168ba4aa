"""The middleware that wraps each of an agent's tools with `sdk.tool`."""

from __future__ import annotations

import contextlib
import functools
import importlib
import re
import sys
from collections.abc import Awaitable, Callable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from langchain.agents.middleware import AgentMiddleware, ToolCallRequest
from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.tools import BaseTool, StructuredTool, Tool
from langchain_core.tracers.context import register_configure_hook

from devart._core.task_in_hand import task_in_hand
from devart._core.threads import in_thread
from devart._money.gateway import tool_servers
from devart._steps.durable import EFFECTS_EXPLAINED
from devart._tools.tools import Tools, is_wrapped
from devart.langchain._wrappers import around, refusal

_guard: ContextVar[Any] = ContextVar("devart_guard", default=None)
register_configure_hook(_guard, inheritable=True)

# The gateway's result for a server's call that cannot wait, because a wrapped call encloses it.
_CANNOT_WAIT = re.compile(r"The tool [\w./-]+ did not run\. It needs approval or an account")
_BUILT_IN_MODULES = ("deepagents.", "langchain.agents.middleware.")
_BUILT_IN_EFFECTS = {
    **dict.fromkeys(("ls", "read_file", "glob", "grep"), "pure"),
    **dict.fromkeys(("write_file", "edit_file", "delete"), "idempotent"),
    **dict.fromkeys(("write_todos", "task", "compact_conversation"), "idempotent"),
}


class RecordTools(AgentMiddleware[Any, Any]):
    """Records and replays every tool of an agent, as `sdk.tool` does. List it last.

    ::

        record = RecordTools(sdk, {"send_email": {"approval": True}})
        agent = create_agent(model, tools, middleware=[record])

    A sub-agent needs it too, or its first tool call fails the task.

    Args:
        sdk: the agent's client.
        tools: the options of `sdk.tool`, by a tool's name. Each tool needs `effect` or `approval`
            here, or its own `sdk.tool`, except deepagents' tools for files, plans and sub-agents.
            None leaves a tool unwrapped, as those of tool servers are. A missing effect, or options
            for a tool that the agent lacks, fail the task before any of the agent's tools runs.
    """

    def __init__(
        self, sdk: Tools, tools: Mapping[str, Mapping[str, Any] | None] | None = None
    ) -> None:
        self._sdk = sdk
        self._options = dict(tools or {})
        self._sub_agent_tools: set[str] = set()
        for options in self._options.values():
            sdk.tool(**options or {})  # Checks them.

    def create_deep_agent(self, *args: Any, **options: Any) -> Any:
        """Call deepagents' `create_deep_agent`, with this middleware in it and its sub-agents."""
        self._sub_agent_tools |= _deep_agents().tool_names(options.get("subagents") or ())
        return _deep_agents().create(self, *args, **options)

    def wrap_tool_call(
        self, request: ToolCallRequest, handler: Callable[[ToolCallRequest], Any]
    ) -> Any:
        """Run or replay a call."""
        with self._recording(request) as recorded:
            if self._is_unwrapped(request.tool):
                _allow_suspension()
            return self._checked(request.tool, handler(recorded))

    async def awrap_tool_call(
        self, request: ToolCallRequest, handler: Callable[[ToolCallRequest], Awaitable[Any]]
    ) -> Any:
        """Async `wrap_tool_call`."""
        with self._recording(request) as recorded:
            if self._is_unwrapped(request.tool):
                await in_thread(_allow_suspension)
            return self._checked(request.tool, await handler(recorded))

    def _checked(self, tool: BaseTool | None, result: Any) -> Any:
        if tool and not self._is_unwrapped(tool) and _CANNOT_WAIT.search(str(result)):
            raise refusal(
                f"tool {tool.name} calls a tool server, which cannot ask a user from inside a "
                f"recorded call: pass {{{tool.name!r}: None}} to RecordTools"
            )
        return result

    @contextlib.contextmanager
    def _recording(self, request: ToolCallRequest) -> Iterator[ToolCallRequest]:
        outer = _guard.get()
        if request.tool is None or (outer and outer.tool is request.tool and outer.owner is self):
            yield request
            return
        if not (outer and outer.owner is self):  # A sub-agent need not have its parent's tools.
            self._check_names({it.name for it in request.runtime.tools} | self._sub_agent_tools)
        for other in request.runtime.tools:
            if not _is_built_in(other):  # deepagents has `execute` even where it does not offer it.
                self._check_effect(other)
        self._check_effect(request.tool)
        functions = {
            it: self._wrap(request.tool, it, request.state) for it in _members(request.tool)
        }
        tool = request.tool.model_copy(update=functions)
        token = _guard.set(_Guard(self, tool, request.tool_call["id"]))
        try:
            yield request.override(tool=tool)
        finally:
            _guard.reset(token)

    def _check_names(self, known: set[str]) -> None:
        for name, options in self._options.items():
            if options and name not in known:
                raise refusal(
                    f"RecordTools has options for {name!r}, but the agent has no such tool: fix "
                    "the name, or give the agent that has the tool a RecordTools of its own. The "
                    f"tools are {', '.join(sorted(known))}"
                )

    def _check_effect(self, tool: BaseTool) -> None:
        if self._is_unwrapped(tool) or all(is_wrapped(getattr(tool, it)) for it in _members(tool)):
            return
        options = self._options_of(tool)
        if not (options.get("effect") or options.get("approval")):
            raise refusal(
                f"tool {tool.name} must state its effect, as in RecordTools(sdk, "
                f'{{"{tool.name}": {{"effect": "once"}}}}): {EFFECTS_EXPLAINED}'
            )

    def _options_of(self, tool: BaseTool) -> dict[str, Any]:
        effect = _BUILT_IN_EFFECTS.get(tool.name) if _is_built_in(tool) else None
        # The middleware sees only the calls of a model, which must learn of a rejection.
        defaults = {"name": tool.name, "effect": effect, "on_reject": "return"}
        return {**defaults, **(self._options.get(tool.name) or {})}

    def _is_unwrapped(self, tool: BaseTool | None) -> bool:
        if tool is None:
            return False
        match tool.metadata:
            case {"mcp": {"server": {"name": server}}} if server in tool_servers:
                if self._options.get(tool.name):
                    raise refusal(
                        f"the gateway records tool {tool.name}: remove its options from "
                        f"RecordTools, and set a rule, as in `devart tool ask {server}/{tool.name}`"
                    )
                return True
        return self._options.get(tool.name, {}) is None

    def _wrap(self, tool: BaseTool, member: str, state: object) -> Any:
        function = getattr(tool, member)
        if self._is_unwrapped(tool):
            return function
        may_be_deep = "deepagents" in sys.modules and isinstance(state, Mapping)
        if is_wrapped(function):
            if tool.name in self._options:
                raise refusal(f"tool {tool.name} has sdk.tool and options in RecordTools: keep one")
            return _deep_agents().read_only(function, tool.name, state) if may_be_deep else function
        record = functools.partial(self._sdk.tool, **self._options_of(tool))
        if may_be_deep:
            recorded = _deep_agents().with_files(function, record, state)
        else:
            recorded = record(function)
        if tool.response_format == "content_and_artifact":
            return around(recorded, after=_as_pair)
        return recorded


class _Guard(BaseCallbackHandler):
    """Refuses a model's tool call that begins inside a recorded one, without the middleware."""

    run_inline = raise_error = True

    def __init__(self, owner: RecordTools, tool: BaseTool, call_id: str | None) -> None:
        self.owner = owner
        self.tool = tool
        self._call = tool.name, call_id

    def on_tool_start(self, serialized: dict[str, Any], *_: Any, **details: Any) -> None:
        name, call_id = serialized["name"], details.get("tool_call_id")
        if _guard.get() is self and call_id is not None and (name, call_id) != self._call:
            raise refusal(
                f"tool {name} would run inside {self.tool.name} without RecordTools: add that to "
                "the sub-agent's middleware, or use RecordTools.create_deep_agent"
            )


def _allow_suspension() -> None:
    """Let the gateway ask for an approval while the call of a sub-agent is running."""
    if task := task_in_hand():
        task.attempt_state.yield_calls()


def _members(tool: BaseTool) -> list[str]:
    """Return the names of a tool's functions. A subclass of `BaseTool` defines them as methods."""
    if isinstance(tool, (StructuredTool, Tool)) and (tool.func or tool.coroutine):
        return [name for name in ("func", "coroutine") if getattr(tool, name)]
    return ["_run"] if type(tool)._arun is BaseTool._arun else ["_run", "_arun"]


def _is_built_in(tool: BaseTool) -> bool:
    module = getattr(getattr(tool, _members(tool)[0]), "__module__", None) or ""
    return module.startswith(_BUILT_IN_MODULES)


def _as_pair(result: object) -> object:
    """Give a rejection or a confirmation the form of content and artifact."""
    return (result, None) if isinstance(result, str) else result


def _deep_agents() -> Any:
    return importlib.import_module("devart.langchain._deep_agents")  # deepagents is optional.
