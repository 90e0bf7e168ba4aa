"""A shop's back end, which counts effects, and a user who answers every question truthfully."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any
from urllib.parse import quote

from driver import Agent, api, pending_approvals, wait_until
from shop_model import ADDRESS, INVOICE, respond
from world import Case, OutageError

INVOICES = ["INV-1041", "INV-1042", "INV-1043"]
ADA = "ada@example.org"
CONFIRMED = "A user confirmed that this call succeeded."


class Shop(Case):
    """One test's shop. `runs` counts the effects by invoice, address or tool.

    Attributes:
        invoices: those that have not been withdrawn.
        current: the invoice on which the handler last began to work.
        failures: how the next emails fail: `timeout` after sending, or `invalid`, `refused` or
            `busy` before.
        outages: the numbers of the model calls that get a 500.
        is_other_work: the truth about an attempt that differs from the record.
        before_approval: runs once, while the task waits for its first ordinary approval.
        approved: the effects that a user has allowed.
        questions: the requests other than ordinary approvals.
        decisions: each request and its decision, in words.
    """

    def __init__(self, agent: Agent) -> None:
        super().__init__([])
        self.agent = agent
        self.invoices = list(INVOICES)
        self.current = ""
        self.failures: list[str] = []
        self.outages: set[int] = set()
        self.is_other_work = False
        self.before_approval: Callable[[], object] = lambda: None
        self.approved: set[str] = set()
        self.questions: list[Any] = []
        self.decisions: list[str] = []

    def reply(self, request: Any) -> dict[str, Any]:
        """Count a model call and return the assistant's message."""
        self.requests.append(request)
        if len(self.requests) in self.outages:
            raise OutageError
        return respond(request)

    def run_tool(self, label: str, text: str) -> dict[str, Any]:
        """Count an effect, unless the label is `read`, `begin` or `pause`."""
        failure = self.failures.pop(0) if "@" in label and self.failures else None
        if label == "begin":
            self.current = text
        elif label not in ("read", "pause") and failure in (None, "timeout"):
            self.runs[label] += 1
        self.hooks.pop(label, lambda: None)()
        unpaid = [it for it in self.invoices if it not in self.runs]
        state = {"unpaid": unpaid, "done": list(self.runs)}
        return state if label == "read" else {"failure": failure}

    def start(self, handler: str, **options: Any) -> str:
        """Create a task for one of the agent's handlers."""
        return self.agent.submit(self, handler=handler, capability=self.agent.capability, **options)

    def run(self, handler: str, **options: Any) -> Any:
        """Take a task to DONE without a retry, and return it."""
        task = self.finish(self.start(handler, **options))
        assert task["status"] == "DONE", task["last_error"]
        return task

    def finish(self, task_id: str) -> Any:
        """Answer a task's requests until it ends, and return it."""
        task: dict[str, Any] = {}

        def has_ended() -> bool:
            task.update(api("GET", f"/tasks/{task_id}"))
            if task["status"] in ("DONE", "FAILED"):
                return True
            assert task["retry_count"] == 0, task["last_error"]
            for approval in pending_approvals(task_id):
                self._answer(approval)
            assert len(self.decisions) < 12, "the questions make no progress"
            return False

        wait_until(has_ended)
        return task

    def confirm(self, task_id: str, **body: Any) -> Any:
        """Confirm the call in which a task crashed, and return the task when it has ended."""
        wait_until(lambda: pending_approvals(task_id))
        [request] = pending_approvals(task_id)
        step = quote(request["detail"]["step"], safe="")
        api("POST", f"/tasks/{task_id}/steps/{step}/confirm", body, "APPROVER")
        return self.finish(task_id)

    def asked(self) -> list[str]:
        """Return the kind of each question: of its first difference, or the guard's reason."""
        details = [it["detail"] for it in self.questions]
        return [
            it["changed"][0]["kind"] if "changed" in it else it.get("reason", "repeats")
            for it in details
        ]

    def _answer(self, approval: Any) -> None:
        detail = approval["detail"]
        if "changed" in detail:
            self.questions.append(approval)
            fields = {it.get("field") for it in detail["changed"]}
            approves = self.is_other_work and fields != {"request_id"}
        else:
            effect = self._effect_of(approval["action"])
            if "repeats" in detail:
                self.questions.append(approval)
            else:
                self.before_approval()
                self.before_approval = lambda: None
            approves = "repeats" not in detail or effect not in self.runs
            self.approved |= {effect} if approves else set()
        decision = "approve" if approves else "reject"
        self.decisions.append(f"{decision}: {approval['summary']} | {approval['action']}")
        body = {"decision": decision, "comment": "Ada decided."}
        api("POST", f"/approvals/{approval['id']}/decision", body, "APPROVER")

    def _effect_of(self, action: str) -> str:
        if named := re.search(f"{INVOICE}|{ADDRESS}", action):
            return named[0]
        return self.current if action.startswith("pay_") else action.split(maxsplit=1)[0]
