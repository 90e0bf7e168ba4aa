"""Runs LangGraph graphs as tasks in this process, and acts as their customer."""

from __future__ import annotations

import os
import uuid
from collections.abc import Callable, Mapping
from typing import Any

from driver import api, decide
from langchain_openai import ChatOpenAI
from world import Call, Case, World

from devart import AgentSDK, Task
from devart.langchain import ainvoke, invoke


class Script(Case):
    """A model that makes the given calls in each turn, and then repeats their results."""

    def __init__(self, world: World, *turns: list[Call]) -> None:
        super().__init__(list(turns))
        world.cases[self.id] = self
        self.input = {"messages": [("user", self.id)]}

    def call(self, label: Any) -> Call:
        """Return the call as it was given."""
        return label

    def reply(self, request: Any) -> dict[str, Any]:
        """Count a model call and return the assistant's message."""
        message = super().reply({"tools": [], **request})
        results = [str(it["content"]) for it in request["messages"] if it["role"] == "tool"]
        return message | {"content": " | ".join(results)} if message["content"] else message


def limit_budget(task_id: str, dollars: float) -> None:
    """Give a task a budget."""
    budget = {"scope": "task", "scope_id": task_id, "budget_usd": dollars, "period": "none"}
    api("POST", "/budgets", budget)


def answer_question(task_id: str, answers: Mapping[str, Any]) -> list[str]:
    """Answer a task's open question, and return its text. A list has successive answers."""
    if not (question := api("GET", f"/tasks/{task_id}/output").get("question")):
        return []
    answer = answers[question["text"]]
    body = {"answer": answer.pop(0) if isinstance(answer, list) else answer}
    api("POST", f"/tasks/{task_id}/questions/{question['id']}/answer", body)
    return [question["text"]]


class Runs:
    """An agent with one thread.

    Attributes:
        asked: the questions, and the actions of the approval requests.
        paid: the effects of the `once` tool `pay`.
    """

    def __init__(self, *, is_async: bool) -> None:
        self._name = f"test-{uuid.uuid4().hex}"
        row = api("POST", "/agents/register", {"name": self._name, "capabilities": [self._name]})
        self.sdk = AgentSDK(os.environ["DEVART_API_URL"], row["api_key"])
        self.config = {"configurable": {"thread_id": "ada"}}
        self.asked: list[str] = []
        self.paid: list[str] = []
        self.pay = self.sdk.tool(self.paid.append, name="pay", effect="once")
        self._is_async = is_async

    def model(self, task: Task) -> ChatOpenAI:
        """Return the model that follows a `Script`."""
        return ChatOpenAI(model="counted", max_retries=0, **self.sdk.gateway(task))

    def create(self) -> str:
        """Create a task without retries."""
        body = {"title": "Graph", "required_capabilities": [self._name], "max_retries": 0}
        return api("POST", "/tasks", body)["id"]

    def finish(
        self,
        graph: Any,
        state: Any = None,
        answers: Mapping[str, Any] | None = None,
        *,
        task_id: str | None = None,
        decision: str = "approve",
        **options: Any,
    ) -> Any:
        """Return a task's log, last message or error. `graph` can be a function of the task."""
        task_id = task_id or self.create()

        def call(function: Callable[..., Any], task: Task) -> Any:
            built = graph(task) if callable(graph) else graph
            return function(self.sdk, built, state or {"log": []}, self.config, **options)

        async def awaited(task: Task) -> object:
            return _result(await call(ainvoke, task))

        for _ in range(10):
            self.sdk.run(awaited if self._is_async else lambda it: _result(call(invoke, it)), 1)
            task = api("GET", f"/tasks/{task_id}")
            if task["status"] in ("DONE", "FAILED"):
                return (
                    task["result"] if task["status"] == "DONE" else f"FAILED {task['last_error']}"
                )
            self.asked += answer_question(task_id, answers or {})
            self.asked += [it["action"] for it in decide(task_id, decision)]
        raise AssertionError(f"no progress: {self.asked}")


def _result(output: Any) -> object:
    return output["log"] if "log" in output else output["messages"][-1].text
