"""What frameworks pass to a tool beside the model's arguments."""

from __future__ import annotations

import inspect
import re
from collections.abc import Mapping
from typing import Any

from devart._tools.objects import package_of

# By package and class, the attributes that hold the application's own state.
_CLASSES = {
    ("agents", "RunContextWrapper"): ("context",),
    ("pydantic_ai", "RunContext"): ("deps",),
    ("langgraph", "ToolRuntime"): ("context", "state"),
    ("langgraph", "Runtime"): ("context",),
    ("langchain_core", "BaseRunManager"): (),
    ("langchain_core", "BaseCallbackManager"): (),
}
_ADK_CONTEXTS = ("Context", "ToolContext")
# LangChain marks plain values by their annotation.
_ANNOTATION = re.compile(r"\b(RunnableConfig|Injected(State|Store|ToolArg|ToolCallId))\b")


def context_members(value: object) -> dict[str, Any] | None:
    """Return the application's state in a framework's context, or None for another object."""
    for cls in type(value).__mro__:
        if (members := _CLASSES.get((package_of(cls), cls.__name__))) is not None:
            return {member: getattr(value, member) for member in members}
    return None


class Injected:
    """The injected arguments of one call.

    Attributes:
        names: their parameters.
        contexts: the objects in them whose changes are replayed, by name.
        owner: the object whose method the tool is, or None.
    """

    def __init__(
        self, signature: inspect.Signature, named: Mapping[str, Any], bound_to: object
    ) -> None:
        self.names: set[str] = set()
        self.contexts: dict[str, Any] = {}
        self._call_id: str | None = None
        self._messages: list[object] = []
        for name, parameter in signature.parameters.items():
            if name in named and self._take(name, str(parameter.annotation), named[name]):
                self.names.add(name)
        self.owner = named["self"] if "self" in self.names else bound_to

    def refer(self, value: object) -> str | int | None:
        """Return a reference to a part of a result that has a new id in each attempt."""
        if isinstance(value, str):
            return "tool_call_id" if value == self._call_id else None
        return next((-n for n, it in enumerate(reversed(self._messages), 1) if it is value), None)

    def resolve(self, reference: str | int) -> object:
        """Return this call's value for a reference."""
        return self._messages[reference] if isinstance(reference, int) else self._call_id

    def _take(self, name: str, annotation: str, value: Any) -> bool:
        for cls in type(value).__mro__:
            if cls.__module__.startswith("google.adk.") and cls.__name__ in _ADK_CONTEXTS:
                self._take_adk(value)
                return True
        if (members := context_members(value)) is not None:
            self.contexts.update(members)
            self._call_id = getattr(value, "tool_call_id", self._call_id)
            if "state" in members:
                self._take_state(value.state)
                self._take_config(value.config)
            return True
        if (marker := _ANNOTATION.search(annotation)) is None:
            return name == "self" or (name == "cls" and isinstance(value, type))
        if marker[0] == "InjectedToolCallId":
            self._call_id = value
        elif marker[0] == "RunnableConfig":
            self._take_config(value)
        elif marker[0] != "InjectedStore":
            self.contexts[name] = value
            self._take_state(value)
        return True

    def _take_adk(self, context: Any) -> None:
        # ADK saves a change inside a list or dict only if the call has read that key.
        for key in context.state.to_dict():
            context.state.get(key)
        session = context.session
        self.contexts.update(state=session.state, actions=context.actions, user_id=session.user_id)

    def _take_state(self, state: object) -> None:
        if isinstance(state, Mapping) and isinstance(state.get("messages"), list):
            self._messages = list(state["messages"])

    def _take_config(self, config: Mapping[str, Any] | None) -> None:
        for key, value in (config or {}).get("configurable", {}).items():
            if not key.startswith(("__", "checkpoint_")):
                self.contexts[f"config.{key}"] = value
