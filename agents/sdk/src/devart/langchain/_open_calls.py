"""Closing the tool calls of a stopped or failed turn. Providers refuse a call without a result."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from langchain_core.messages import AIMessage, RemoveMessage, ToolMessage, convert_to_messages
from langchain_core.runnables import RunnableConfig
from langgraph.channels import LastValue
from langgraph.graph.message import REMOVE_ALL_MESSAGES

_NO_RESULT = "The turn ended before this call returned a result. It may or may not have run."


def with_missing_results(graph: Any, state: Any, start: RunnableConfig) -> Any:
    """Return the graph's input, with a result for each call that an unfinished run left open."""
    snapshot = graph.get_state(start)
    if not (snapshot.tasks and isinstance(state, Mapping) and isinstance(snapshot.values, Mapping)):
        return state
    writes = [it.result for it in snapshot.tasks if isinstance(it.result, Mapping)]
    for key, history in snapshot.values.items():
        new = state.get(key, [])
        if not isinstance(history, list) or isinstance(graph.channels.get(key), LastValue):
            continue  # Without a reducer, the input replaces the history.
        finished = _results([it for write in writes for it in _as_list(write.get(key))])
        if len(_closed(history, [], finished)) == len(history):
            continue
        try:
            messages = convert_to_messages(_as_list(new))
        except (NotImplementedError, ValueError):  # such as an Overwrite
            continue
        if any(isinstance(it, RemoveMessage) for it in messages):
            continue  # The application repairs the history itself.
        closed = _closed(history, messages, finished)
        if closed[: len(history)] == history:
            state = {**state, key: [*closed[len(history) :], *_as_list(new)]}
        elif all(getattr(it, "id", None) for it in history):  # as `add_messages` leaves them
            state = {**state, key: [RemoveMessage(REMOVE_ALL_MESSAGES), *closed, *messages]}
    return state


def _closed(history: list[Any], new: list[Any], finished: Mapping[str, Any]) -> list[Any]:
    answered = _results([*history, *new])
    closed: list[Any] = []
    missing: list[Any] = []
    for message in history:
        if not isinstance(message, ToolMessage):
            closed += missing
            missing = [
                finished.get(it["id"])
                or ToolMessage(_NO_RESULT, tool_call_id=it["id"], name=it["name"], status="error")
                for it in (message.tool_calls if isinstance(message, AIMessage) else ())
                if it["id"] not in answered
            ]
        closed.append(message)
    return closed + missing


def _results(messages: list[Any]) -> dict[str, Any]:
    return {it.tool_call_id: it for it in messages if isinstance(it, ToolMessage)}


def _as_list(value: object) -> list[Any]:
    return value if isinstance(value, list) else [value]
