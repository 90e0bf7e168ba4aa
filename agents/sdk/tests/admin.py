"""What the tests do as an administrator: make agents, services and tasks, and look at them."""

from __future__ import annotations

import contextlib
import uuid
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any, NamedTuple

import httpx

from devart._core import exact_json
from devart._core.models import parse_time


@dataclass(frozen=True)
class Agent:
    """A registered agent, and a capability that no other test's agent has."""

    id: str
    api_key: str
    capability: str


class Money(NamedTuple):
    """US dollars of a service, in the open window."""

    spent: Decimal
    held: Decimal


def money(spent: str, held: str = "0") -> Money:
    return Money(Decimal(spent), Decimal(held))


class Admin:
    """The management side of the API."""

    def __init__(self, api_url: str, token: str) -> None:
        self.api_url = api_url
        self._http = httpx.Client(
            base_url=api_url, headers={"Authorization": f"Bearer {token}"}, timeout=15
        )

    def close(self) -> None:
        self._http.close()

    def register_agent(self, capability: str | None = None) -> Agent:
        capability = capability or f"sdk-{uuid.uuid4().hex[:12]}"
        body = {"name": f"sdk-test-{uuid.uuid4()}", "capabilities": [capability]}
        row = self._send("POST", "/api/agents/register", body)
        return Agent(row["id"], row["api_key"], capability)

    def application_key(self) -> str:
        body = {"name": f"app-{uuid.uuid4()}", "role": "supervisor", "scopes": ["tasks"]}
        key: str = self._send("POST", "/api/service-accounts", body)["api_key"]
        return key

    def add_workflow(self, name: str, agent: Agent, title: str) -> None:
        task = {"key": "a", "title_template": title, "required_capabilities": [agent.capability]}
        schema = {"properties": {"who": {"type": "string"}}}
        body = {"name": name, "variables_schema": schema, "templates": [task]}
        self._send("POST", "/api/workflows", body)

    def record(self, task_id: str) -> bytes:
        return self._http.get(f"/api/tasks/{task_id}/record").raise_for_status().content

    def deactivate(self, agent: Agent) -> None:
        self._send("PUT", f"/api/agents/{agent.id}/activation", {"active": False})

    def create_task(self, agent: Agent, **fields: Any) -> str:
        """Create a task that only `agent` can take; return its id."""
        body = {
            "title": "A task of the SDK's tests",
            "required_capabilities": [agent.capability],
            **fields,
        }
        task_id: str = self._send("POST", "/api/tasks", body)["id"]
        return task_id

    def task(self, task_id: str) -> dict[str, Any]:
        row: dict[str, Any] = self._send("GET", f"/api/tasks/{task_id}")
        return row

    def steps_done(self, task_id: str) -> set[str]:
        """Return the names of the steps that are finished."""
        steps = self._send("GET", f"/api/tasks/{task_id}/steps")["items"]
        return {step["key"] for step in steps if step["status"] == "DONE"}

    def logs(self, task_id: str) -> list[tuple[str, str]]:
        lines = self._send("GET", f"/api/tasks/{task_id}/logs")["items"]
        return [(line["level"], line["message"]) for line in lines]

    def charges(self, task_id: str) -> list[tuple[str, Decimal]]:
        charges = self._send("GET", f"/api/tasks/{task_id}/events")["charges"]
        return [(charge["kind"], Decimal(charge["amount_usd"])) for charge in charges]

    def lease_left(self, task_id: str) -> timedelta:
        return parse_time(self.task(task_id)["lease_expires_at"]) - datetime.now(UTC)

    def pause(self, task_id: str, reason: str) -> None:
        self._send("POST", f"/api/tasks/{task_id}/pause", {"reason": reason})

    def resume(self, task_id: str) -> None:
        self._send("POST", f"/api/tasks/{task_id}/resume", {})

    def pending_approvals(self, task_id: str) -> list[str]:
        items = self._send("GET", "/api/approvals?status=PENDING&limit=200")["items"]
        return [item["id"] for item in items if item["subject_id"] == task_id]

    def decide(self, approval_id: str, decision: str) -> None:
        body = {"decision": decision, "comment": "Ada decided."}
        self._send("POST", f"/api/approvals/{approval_id}/decision", body)

    @contextlib.contextmanager
    def policy(self, require: str, otherwise: str) -> Iterator[str]:
        """Set a policy during a block. Yield its tool's name, which no other test uses."""
        tool = f"tool_{uuid.uuid4().hex}"
        definition = {"tools": [tool], "require": require, "else": otherwise, "message": "No more."}
        self._send("PUT", f"/api/policies/{tool}", definition)
        try:
            yield tool
        finally:
            self._send("DELETE", f"/api/policies/{tool}")

    def fork(self, task_id: str, from_call: int) -> str:
        return self._send("POST", f"/api/tasks/{task_id}/fork", {"from_call": from_call})["id"]

    def cancel(self, task_id: str) -> None:
        self._send("POST", f"/api/tasks/{task_id}/cancel", {})

    def delete_task(self, task_id: str) -> None:
        self._http.delete(f"/api/tasks/{task_id}").raise_for_status()

    def create_service(self, budget_usd: Decimal, *, substitute: str | None = None) -> str:
        body = {
            "name": f"sdk-test-{uuid.uuid4()}",
            "budget_usd": budget_usd,
            "substitute_service_id": substitute,
        }
        service_id: str = self._send("POST", "/api/services", body)["id"]
        return service_id

    def add_model(self, **fields: Any) -> dict[str, Any]:
        """Add a model of the mock provider, at $1 and $4 per million tokens."""
        body = {"name": f"sdk-test-{uuid.uuid4()}", "provider": "mock", **fields}
        row: dict[str, Any] = self._send(
            "POST", "/api/models", {"input_price": 1, "output_price": 4, **body}
        )
        return row

    def model_calls(self, task_id: str) -> list[dict[str, Any]]:
        """Return the task's model calls, oldest first."""
        return list(reversed(self._send("GET", f"/api/model-calls?task_id={task_id}")["items"]))

    def service_name(self, service_id: str) -> str:
        name: str = self._send("GET", f"/api/services/{service_id}")["name"]
        return name

    def set_price(self, service_id: str, unit: str, usd_per_unit: Decimal) -> None:
        self._send(
            "POST",
            f"/api/services/{service_id}/prices",
            {"unit": unit, "usd_per_unit": usd_per_unit},
        )

    def increase_budget(self, service_id: str, amount_usd: Decimal) -> None:
        self._send(
            "POST", f"/api/services/{service_id}/increase-budget", {"amount_usd": amount_usd}
        )

    def money(self, service_id: str) -> Money:
        item = self._send("GET", f"/api/services/{service_id}")
        return Money(Decimal(item["spent_usd"]), Decimal(item["held_usd"]))

    def spent_usd(self, service_id: str) -> Decimal:
        return self.money(service_id).spent

    def _send(self, method: str, path: str, body: object = None) -> Any:
        content = None if body is None else exact_json.encode(body)
        response = self._http.request(
            method, path, content=content, headers={"Content-Type": "application/json"}
        )
        assert response.is_success, (
            f"{method} {path} answered {response.status_code}: {response.text}"
        )
        return exact_json.decode(response.content) if response.content else None
