"""Recording the sub-agents of deepagents, and the files that it keeps in a graph's state."""

from __future__ import annotations

import dataclasses
import inspect
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from deepagents import create_deep_agent
from deepagents.backends import StateBackend
from deepagents.middleware.patch_tool_calls import PatchToolCallsMiddleware
from langchain.agents.middleware import AgentMiddleware
from langchain.tools import ToolRuntime

from devart._core.reruns import recall
from devart._tools.signatures import signature_of
from devart.langchain._wrappers import around, refusal

_CHANGES = inspect.Parameter(
    "devart_files", inspect.Parameter.KEYWORD_ONLY, annotation="InjectedToolArg"
)


def create(record: AgentMiddleware[Any, Any], *args: Any, **options: Any) -> Any:
    """Call `create_deep_agent`, with a middleware in every agent that it builds."""

    class Inherited(PatchToolCallsMiddleware):
        """The general-purpose sub-agent inherits only middleware that replaces one of its own."""

        name = PatchToolCallsMiddleware().name

        def wrap_tool_call(self, request: Any, handler: Any) -> Any:
            return record.wrap_tool_call(request, handler)

        async def awrap_tool_call(self, request: Any, handler: Any) -> Any:
            return await record.awrap_tool_call(request, handler)

    def recorded(spec: Mapping[str, Any]) -> Any:
        if "runnable" in spec or "graph_id" in spec:
            return spec
        others = [it for it in spec.get("middleware") or () if it is not record]
        return {**spec, "middleware": [*others, record]}

    options = recorded(options)
    options["middleware"].insert(0, Inherited())
    options["subagents"] = [recorded(it) for it in options.get("subagents") or ()]
    return create_deep_agent(*args, **options)


def tool_names(sub_agents: Iterable[Mapping[str, Any]]) -> set[str]:
    """Return the names of the tools that sub-agents declare."""
    tools: list[object] = []
    for spec in sub_agents:
        tools += spec.get("tools") or ()
        for middleware in spec.get("middleware") or ():
            tools += getattr(middleware, "tools", ())
    return {getattr(it, "name", getattr(it, "__name__", "")) for it in tools} - {""}


def _has_files(state: Mapping[str, Any]) -> bool:
    """Return whether a graph's state has the files of a `StateBackend`."""
    files = state.get("files")
    return isinstance(files, Mapping) and all(
        isinstance(it, Mapping) and "content" in it for it in files.values()
    )


def with_files(
    function: Callable[..., Any], record: Callable[..., Any], state: Mapping[str, Any]
) -> Any:
    """Wrap a tool for one call. `StateBackend` writes past its result, so a context has that."""
    files = _Files(exist=_has_files(state))
    inner = around(function, before=files.start, always=files.note_changes)
    signature = signature_of(function)
    parameters = sorted([*signature.parameters.values(), _CHANGES], key=lambda it: it.kind)
    inner.__signature__ = signature.replace(parameters=parameters)
    outer = around(record(inner), before=files.recorded_arguments, always=files.replay)
    outer.__signature__ = signature
    return outer


def read_only(function: Callable[..., Any], name: str, state: Mapping[str, Any]) -> Any:
    """Wrap a tool with its own `sdk.tool`, whose record cannot have changes to the files."""
    files = _Files(exist=_has_files(state))
    before = files.read()

    def check() -> None:
        if files.read() != before:
            raise refusal(
                f"tool {name} changed files in the graph's state, which sdk.tool does not replay: "
                "remove its sdk.tool, and give the options to RecordTools"
            )

    return around(function, always=check)


class _Files:
    def __init__(self, *, exist: bool) -> None:
        self._exist = exist
        self._backend = StateBackend()
        self._arguments: dict[str, Any] = {}
        # The content by path, or None for a deleted file.
        self._changes: dict[str, bytes | None] = {}
        self._before: dict[str, bytes | None] | None = None

    def recorded_arguments(self, arguments: dict[str, Any]) -> dict[str, Any]:
        self._arguments, self._before = arguments, None
        self._changes = recall("files", dict)
        compared = {name: _without_files(it) for name, it in arguments.items()}
        return {**compared, _CHANGES.name: self._changes}

    def start(self, _: dict[str, Any]) -> dict[str, Any]:
        self._before = self.read()
        return self._arguments

    def note_changes(self) -> None:
        before, after = self._before or {}, self.read()
        for path in before | after:
            if before.get(path) != after.get(path):
                self._changes[path] = after.get(path)

    def replay(self) -> None:
        for path, content in self._changes.items() if self._before is None else ():
            if content is None:
                self._backend.delete(path)
            else:
                self._backend.upload_files([(path, content)])

    def read(self, folder: str = "/") -> dict[str, bytes | None]:
        if not self._exist:
            return {}
        entries = self._backend.ls(folder).entries or []
        paths = [it["path"] for it in entries if not it.get("is_dir")]
        found = {it.path: it.content for it in self._backend.download_files(paths)}
        for entry in entries:
            if entry.get("is_dir"):
                found |= self.read(entry["path"])
        return found


def _without_files(argument: object) -> object:
    """Keep the files' times and deepagents' private fields from being compared between attempts."""
    if not isinstance(argument, ToolRuntime):
        return argument
    state = {key: it for key, it in argument.state.items() if not key.startswith("_")}
    if _has_files(state):
        del state["files"]
    return dataclasses.replace(argument, state=state)
