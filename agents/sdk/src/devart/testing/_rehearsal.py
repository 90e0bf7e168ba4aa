"""A handler's task from beginning to end without a server: its steps, waits and crashes."""

from __future__ import annotations

import re
import threading
import uuid
from base64 import b64decode
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from hashlib import sha256
from typing import Any
from urllib.parse import unquote

from devart._core import exact_json
from devart._core.errors import TaskWaits, error_from_problem
from devart._core.floats import with_floats
from devart._core.models import Task
from devart._core.task_in_hand import in_hand
from devart._steps import stored_result
from devart._steps.approved_files import approved_files
from devart._streams.sender import Output
from devart._transport.transfers import Download, Upload
from devart._transport.transport import Patience
from devart._turns.turns import Turn
from devart._worker.handler import HandlerRunner
from devart.agent import AgentSDK
from devart.async_agent import AsyncAgentSDK
from devart.testing._in_lines import in_lines
from devart.testing._rehearsed_sandboxes import Commands, RehearsedSandboxes
from devart.testing._rehearsed_tools import RehearsedTools
from devart.testing._rehearsed_turn import ROUTES, RehearsedStream, RehearsedTurn
from devart.testing._rehearsed_workspaces import WORKSPACE_ROUTES, RehearsedWorkspaces
from devart.testing._sample_task import make_task

_URL, _KEY = "http://rehearsal.invalid", "dva_rehearsal"
_MOST_ATTEMPTS = 1_000
_STATUS_OF_DECISION = {
    "approve": "APPROVED",
    "reject": "REJECTED",
    "revise": "REJECTED",
    "expire": "EXPIRED",
}
_Answer = Callable[..., Any]


class Crash(BaseException):
    """What ends an attempt in the place of a power failure."""


class Rehearsal:
    """A test harness that runs a handler without a server, replaying it after waits and crashes.

    ::

        rehearsal = Rehearsal(events={"people.reviewed": "fine"})
        result = rehearsal.run(lambda task: handle(rehearsal.sdk, task), {"url": "..."})
        assert rehearsal.steps["summary"] == "..."
        assert rehearsal.attempts == 2  # one more after the wait

    Steps are saved in memory, waits end at once, budgets are unlimited, and approvals are granted.
    `sdk.workspace` returns a real folder, which is restored in each attempt.

    Args:
        events: event payloads by name. A wait for any other event times out.
        children: returns the result of a child task that the handler created.
        crash_after: names of steps or tools after which the agent crashes, once each.
        people: decides an approval request: `approve`, `reject`, `revise` or `expire`.
        patches: diffs by file path, for `pull_request_files`.
        commands: returns the output or `CommandResult` of a sandbox command. By default each
            succeeds without output.
        gateway: what `sdk.gateway` returns: the arguments for your model client, such as the
            `base_url` and `api_key` of a mock, or an `http_client` with a mock transport. These
            calls are not metered or replayed.
        answers: answers to `sdk.ask` by the question's text. They are not checked against the
            schema. Any other question times out.
        history: the earlier turns, oldest first, such as `[Turn("Hello", "Hi!")]`.
        input_files: the contents of the task's input files, by name.
        customer: what `sdk.customer` returns.

    Attributes:
        sdk: the `AgentSDK` to give to the handler.
        async_sdk: the same as an `AsyncAgentSDK`.
        steps: the results of finished steps, by name.
        tool_calls: the name and the arguments of each tool call that ran.
        attempts: how often the handler was called.
        spent_usd: dollars settled.
        reviews: the posted reviews: `event`, `body` and `comments`.
        conclusions: the check conclusions: `conclusion`, `title` and `summary`.
        files: the sandboxes' files, by path. Put files here that a command would write.
        chunks: the stream as a reader has it at the end.
        output_files: the contents of the task's output files, by name.
    """

    def __init__(  # noqa: PLR0913 - keyword options
        self,
        *,
        events: Mapping[str, Any] | None = None,
        children: Callable[[Mapping[str, Any]], object] = lambda _: None,
        crash_after: tuple[str, ...] = (),
        people: Callable[[Mapping[str, Any]], str] = lambda _: "approve",
        patches: Mapping[str, str] | None = None,
        commands: Commands = lambda _: "",
        gateway: Mapping[str, Any] | None = None,
        answers: Mapping[str, Any] | None = None,
        history: Sequence[Turn] = (),
        input_files: Mapping[str, bytes | str] | None = None,
        customer: str | None = None,
    ) -> None:
        self._answers = answers or {}
        self._stream = RehearsedStream()
        self._turn = RehearsedTurn(history, input_files or {})
        self.chunks = self._stream.chunks
        self.output_files = self._turn.outputs
        self.sdk: AgentSDK = _Stage(self._answer, gateway, self._stream, customer)
        self.async_sdk = AsyncAgentSDK(_URL, _KEY)
        self.async_sdk.sdk = self.sdk
        self.steps: dict[str, Any] = {}
        self.attempts = 0
        self.spent_usd = Decimal(0)
        self.reviews: list[Any] = []
        self.conclusions: list[Any] = []
        self.files: dict[str, bytes] = {}
        self._sandboxes = RehearsedSandboxes(commands, self.files)
        self._workspaces = RehearsedWorkspaces(self.steps)
        self._events = {
            name: _emitted(payload, f"user:{uuid.uuid4()}")
            for name, payload in (events or {}).items()
        }
        self._child_result = children
        self._crashes = set(crash_after)
        self._decide = people
        self._files = [_changed_file(path, patch) for path, patch in (patches or {}).items()]
        self._approvals: dict[str, dict[str, Any]] = {}
        self._stored: dict[str, Any] = {}
        self._tries: dict[str, int] = {}
        self._running: set[str] = set()
        self._tools = RehearsedTools(people, self._running)
        self.tool_calls = self._tools.calls
        self._lock = threading.RLock()
        self._crashed = False
        self._allowed: set[str] = set()
        self._waits: dict[str, Any] = {}
        self._children: dict[str, dict[str, Any]] = {}
        self._holds: dict[str, Decimal] = {}
        self._charged: dict[str, Decimal] = {}

    def run(self, handler: Callable[[Task[Any]], Any], payload: Any = None, **fields: Any) -> Any:
        """Run the handler until it returns or raises, and pass that on.

        Args:
            handler: a plain or async function that takes a `Task`.
            payload: the task's input; `{}` by default.
            fields: other attributes of `Task`.

        Raises:
            RuntimeError: the handler did not finish in 1,000 attempts.
        """
        runner = HandlerRunner(handler)
        task_id = str(uuid.uuid4())
        try:
            while self.attempts < _MOST_ATTEMPTS:
                self.attempts += 1
                self._running.clear()
                self.chunks.clear()
                self._tools.start_attempt()
                self._crashed = False
                task = make_task(
                    with_floats(payload), **{"id": task_id, "attempt": self.attempts, **fields}
                )
                try:
                    with in_hand(task), task.attempt_state.handling():
                        result = runner.run(task)
                except (TaskWaits, Crash):
                    continue
                except BaseException:  # A framework may have wrapped or caught those two.
                    if not (task.attempt_state.waits or self._crashed):
                        _raise_interruption(task)
                        raise
                if not (task.attempt_state.waits or self._crashed):
                    _raise_interruption(task)
                    return result
        finally:
            runner.close()
        raise RuntimeError(f"the handler did not finish in {_MOST_ATTEMPTS} attempts")

    def _answer(self, path: str, body: Mapping[str, Any]) -> Any:
        for pattern, answer in _ANSWERS:
            if (match := pattern.fullmatch(path)) is not None:
                with self._lock:
                    return answer(self, body, *map(unquote, match.groups()))
        if match := WORKSPACE_ROUTES.fullmatch(path):
            return self._workspaces.respond(body, match[1])
        if ROUTES.fullmatch(path):
            return self._turn.respond(path, body)
        return self._sandboxes.answer(path, body)

    def _begin_step(self, body: Mapping[str, Any], key: str) -> Any:
        if key in self.steps:
            return {
                "status": "DONE",
                "result": self._stored.get(key, self.steps[key]),
                "tries": self._tries[key],
                "streamed": key in self._stream.by_scope,
            }
        self._stream.by_scope.pop(key, None)
        if body["effect"] == "once" and key in self._tries and key not in self._allowed:
            self._refuse_running_step()
            self._allowed.add(key)
            return {"status": "ASKED", "tries": self._tries[key]}
        self._allowed.discard(key)
        self._running.add(key)
        self._tries[key] = self._tries.get(key, 0) + 1
        return {"status": "RUNNING", "tries": self._tries[key]}

    def _complete_step(self, body: Mapping[str, Any], key: str) -> Any:
        settlement = self._settle(body, body["hold_id"]) if "hold_id" in body else None
        self._stored[key] = body["result"]
        self.steps[key] = stored_result.read(self.sdk, key, body["result"])
        self._running.discard(key)
        self._crash_after(key)
        return {"status": "DONE", "settlement": settlement}

    def _begin_tool(self, body: Mapping[str, Any]) -> Any:
        if self._crashed:
            raise Crash("the agent has crashed")
        response = self._tools.begin(body)
        if response["verdict"] == "run":
            self._stream.by_scope.pop(response["call_id"], None)
        return {**response, "streamed": response.get("call_id") in self._stream.by_scope}

    def _finish_tool(self, body: Mapping[str, Any], call_id: str) -> None:
        self._crash_after(self._tools.finish(body, call_id))

    def _yield_tool(self, _: Mapping[str, Any], call_id: str) -> None:
        self._tools.yield_call(call_id)

    def _crash_after(self, name: str) -> None:
        # The name of a nested step continues with that of the enclosing work.
        if due := [it for it in self._crashes if name == it or name.startswith(f"{it} in ")]:
            self._crashes.remove(max(due))
            self._crashed = True
            raise Crash(f"after step {name}")

    def _fail_step(self, _: Mapping[str, Any], key: str) -> Any:
        self._running.discard(key)
        return {"status": "FAILED", "key": key}

    def _wait(self, body: Mapping[str, Any]) -> Any:
        if (outcome := self._waits.get(body["step"])) is not None:
            return {"waiting": False, "outcome": {**outcome, "children": self._all_children()}}
        self._refuse_running_step()
        event = body.get("event")
        if event and any(
            (it.get("name"), it.get("key")) == (event, body["key"]) for it in self._waits.values()
        ):
            detail = (
                f"An earlier wait of this task has received the event {event}. Give each wait a "
                "key of its own, such as the id of its item."
            )
            raise error_from_problem(409, {"code": "wrong_state", "detail": detail})
        self._waits[body["step"]] = (
            {"reason": "event", "name": event, "key": body["key"], **self._events[event]}
            if event in self._events
            else {"reason": "expired"}
        )
        return {"waiting": True}

    def _question(self, body: Mapping[str, Any]) -> Any:
        response = self._wait(body)
        if body["text"] in self._answers:
            self._waits[body["step"]] = {"reason": "answer", "answer": self._answers[body["text"]]}
        return response

    def _refuse_running_step(self) -> None:
        for key in self._running:
            detail = f"The task cannot wait while step {key} is still running."
            raise error_from_problem(409, {"code": "wrong_state", "detail": detail})

    def _all_children(self) -> list[Any]:
        for child in self._children.values():
            if child["status"] != "DONE":
                child["status"], child["result"] = "DONE", self._child_result(child)
        return [{"task_id": child["id"], **child} for child in self._children.values()]

    def _emit(self, body: Mapping[str, Any]) -> Any:
        is_first = body["name"] not in self._events
        self._events.setdefault(body["name"], _emitted(body["payload"], f"agent:{uuid.uuid4()}"))
        return {"first": is_first}

    def _ask(self, body: Mapping[str, Any]) -> Any:
        asked = self._approvals.get(body["key"])
        if (
            asked is not None
            and asked["action"] == body["action"]
            and (
                asked.get("consumed_at")
                or approved_files(asked["preconditions"]) == approved_files(body["preconditions"])
            )
        ):
            return asked
        self._refuse_running_step()
        decision = self._decide(body)
        self._approvals[body["key"]] = {
            "id": body["key"],
            "action": body["action"],
            "preconditions": body["preconditions"],
            "status": _STATUS_OF_DECISION[decision],
            "decision": decision,
        }
        return {"id": body["key"], "status": "PENDING"}

    def _use(self, body: Mapping[str, Any], key: str) -> Any:
        asked = self._approvals[key]
        action = asked["action"]
        content = action.encode() if isinstance(action, str) else b64decode(action["base64"])
        if asked.get("consumed_at") or sha256(content).hexdigest() != body["digest"]:
            raise error_from_problem(
                409, {"detail": "the approval is for another action or was already used"}
            )
        asked["consumed_at"] = datetime.now(UTC).isoformat()
        return asked

    def _finish_use(self, _: object, key: str) -> Any:
        if not self._approvals[key].get("consumed_at"):
            raise error_from_problem(409, {"detail": "the approval has not been used"})
        return self._approvals[key]

    def _create(self, body: Mapping[str, Any]) -> Any:
        child_id = str(uuid.uuid4())
        row = {"id": child_id, "status": "TODO", "attempt": 0, "priority": "MEDIUM"}
        if body.get("untrusted"):
            row["trust"] = "external"
        return self._children.setdefault(
            body.get("idempotency_key") or child_id, {**row, **_given(body)}
        )

    def _pull_request(self, _: Mapping[str, Any]) -> Any:
        return {"files": self._files, "is_truncated": False, "failure": None}

    def _feedback(self, body: Mapping[str, Any]) -> Any:
        places = {"review": self.reviews, "check": self.conclusions}
        said = {name: body[name] for name in places if name in body}
        if body.get("approved") and not self._may_say(in_lines(said)):
            return {"messages": 0}
        new = {name: words for name, words in said.items() if words not in places[name]}
        for name, words in new.items():
            places[name].append(words)
        return {"messages": len(new)}

    def _may_say(self, action: str) -> bool:
        """Return whether people have approved these words, and nobody has said them since."""
        for asked in self._approvals.values():
            if asked["action"] == action and asked["status"] == "APPROVED":
                is_first = "consumed_at" not in asked
                asked.setdefault("consumed_at", datetime.now(UTC).isoformat())
                return is_first
        detail = "this exact text was not approved"
        raise error_from_problem(409, {"code": "wrong_state", "detail": detail, "action": action})

    def _hold(self, body: Mapping[str, Any]) -> Any:
        hold_id = str(uuid.uuid4())
        self._holds[hold_id] = Decimal(body.get("estimate_usd") or 0)
        return {
            "hold_id": hold_id,
            "service_id": body["service_id"],
            "held_usd": self._holds[hold_id],
            "expires_at": (datetime.now(UTC) + timedelta(minutes=10)).isoformat(),
        }

    def _settle(self, body: Mapping[str, Any], hold_id: str) -> Any:
        """Settle at the dollars that are told, or, as there are no prices, at what is held."""
        if hold_id not in self._charged:
            amount, held = body.get("amount_usd"), self._holds.pop(hold_id, Decimal(0))
            self._charged[hold_id] = held if amount is None else Decimal(amount)
            self.spent_usd += self._charged[hold_id]
        charged = self._charged[hold_id]
        return {"charged_usd": charged, "overage_usd": 0, "late": False, "suspended": False}

    def _release(self, _: Mapping[str, Any], hold_id: str) -> Any:
        return {"released": self._holds.pop(hold_id, None) is not None}

    def _dispatched(self, _: Mapping[str, Any], hold_id: str) -> Any:
        return {"dispatched": hold_id in self._holds}


_ANSWERS: tuple[tuple[re.Pattern[str], _Answer], ...] = tuple(
    (re.compile(path), answer)
    for path, answer in (
        (r"/api/tasks/[^/]+/step-names", lambda *_: {"naming": "unique"}),
        (r"/api/tasks/[^/]+/steps/([^/]+)/begin", Rehearsal._begin_step),
        (r"/api/tasks/[^/]+/steps/([^/]+)/complete", Rehearsal._complete_step),
        (r"/api/tasks/[^/]+/steps/([^/]+)/fail", Rehearsal._fail_step),
        (r"/api/tasks/[^/]+/tool-calls", Rehearsal._begin_tool),
        (r"/api/tasks/[^/]+/tool-calls/([^/]+)/finish", Rehearsal._finish_tool),
        (r"/api/tasks/[^/]+/tool-calls/([^/]+)/yield", Rehearsal._yield_tool),
        (r"/api/tasks/[^/]+/wait", Rehearsal._wait),
        (r"/api/tasks/[^/]+/questions", Rehearsal._question),
        (r"/api/tasks/[^/]+/logs", lambda *_: {"truncated": False}),
        (r"/api/events", Rehearsal._emit),
        (r"/api/approvals", Rehearsal._ask),
        (r"/api/approvals/([^/]+)/use", Rehearsal._use),
        (r"/api/approvals/([^/]+)/finish", Rehearsal._finish_use),
        (r"/api/tasks", Rehearsal._create),
        (r"/api/tasks/[^/]+/pull-request", Rehearsal._pull_request),
        (r"/api/integrations/github/pr-feedback", Rehearsal._feedback),
        (r"/api/tasks/dispatch", Rehearsal._hold),
        (r"/api/charges/([^/]+)/settle", Rehearsal._settle),
        (r"/api/charges/([^/]+)/release", Rehearsal._release),
        (r"/api/charges/([^/]+)/dispatched", Rehearsal._dispatched),
    )
)


class _Stage(AgentSDK):
    """An SDK whose calls are answered here."""

    def __init__(
        self,
        answer: Callable[[str, Mapping[str, Any]], Any],
        gateway: Mapping[str, Any] | None,
        stream: RehearsedStream,
        customer: str | None,
    ) -> None:
        super().__init__(_URL, _KEY)
        self._answer = answer
        self._gateway = gateway
        self._stream = stream
        self._customer = customer

    def _queue(self, output: Output, item: dict[str, Any]) -> None:
        self._stream.write(item)

    def customer(self, *, task: Task[Any] | None = None) -> str | None:
        return self._customer

    def gateway(self, task: Task[Any] | None = None) -> Any:
        if self._gateway is None:
            raise RuntimeError("the handler calls sdk.gateway(): pass Rehearsal(gateway={...})")
        return dict(self._gateway)

    def _call(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience | None = None,
        headers: dict[str, str] | None = None,
        *,
        read: Callable[[Any], Any] = lambda answer: answer,
    ) -> Any:
        if isinstance(body, Download):
            return body.path.write_bytes(self._answer(path, {}))
        if isinstance(body, Upload):
            body = body.path.read_bytes()
        # To text and back, as on the way to a server; but for archives.
        is_archive = isinstance(body, bytes)
        sent = {"archive": body} if is_archive else exact_json.decode(exact_json.encode(body))
        key = (headers or {}).get("Idempotency-Key")
        if key and key.startswith("devart:child:"):
            key = key.rpartition("@")[0]
        answer = self._answer(path, {"idempotency_key": key, **(sent or {})})
        if isinstance(answer, bytes):
            return read(answer)
        return read(exact_json.decode(exact_json.encode(answer)))


def _raise_interruption(task: Task[Any]) -> None:
    """Raise the error that ended an attempt, as the worker does even if a framework caught it."""
    if task.attempt_state.interruption is not None:
        raise task.attempt_state.interruption


def _emitted(payload: Any, by: str) -> dict[str, Any]:
    return {"payload": payload, "at": datetime.now(UTC).isoformat(), "by": by}


def _changed_file(path: str, patch: str) -> dict[str, Any]:
    changes = [line[:1] for line in patch.splitlines()]
    return {
        "path": path,
        "status": "modified",
        "additions": changes.count("+"),
        "deletions": changes.count("-"),
        "patch": patch,
    }


def _given(body: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in body.items() if value is not None}
