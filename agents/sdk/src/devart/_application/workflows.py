"""An application's workflow runs."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from devart._application.api import Api, given, segment
from devart._application.derived_keys import start_once
from devart._application.ending import Ending
from devart._core import arguments
from devart._core.errors import Conflict, InvalidArgument, NoResult, NotFound
from devart._transport.answers import read_answer


@dataclass(frozen=True)
class WorkflowRun:
    """The state of a run. `app.tasks.list(workflow_run_id=run.id)` returns its tasks.

    Attributes:
        workflow: the workflow's name.
        status: RUNNING, COMPLETED, FAILED or CANCELLED.
        reason: why it ended without success.
    """

    id: str
    workflow: str
    version: int
    status: str
    reason: str | None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> WorkflowRun:
        """Parse a response."""
        return cls(row["id"], row["workflow"], row["version"], row["status"], row["reason"])


class Workflows:
    """Starts and follows runs: `app.workflows`."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def run(
        self,
        name: str,
        variables: Mapping[str, Any] | None = None,
        *,
        customer: str | None = None,
        version: int | None = None,
        key: str | None = None,
    ) -> WorkflowRun:
        """Start a run of a workflow.

        Args:
            name: the workflow's name.
            variables: the run's input.
            customer: the customer of its tasks.
            version: None for the newest active version.
            key: an idempotency key: another call with it returns the same run. In a handler, None
                derives one from the arguments, so that a later attempt gets the same run.

        Raises:
            NotFound: there is no such active workflow.
        """
        filters = {"name": arguments.identifier("name", name)}
        rows: list[Any] = self._api.pages("/api/workflows", filters, dict, None)
        active = {row["version"]: row["id"] for row in rows if row["is_active"]}
        if (found := active.get(max(active, default=0) if version is None else version)) is None:
            which = "" if version is None else f" with version {version!r}"
            raise NotFound(f"there is no active workflow {name!r}{which}", code="not_found")
        body = given({"variables": variables or {}, "customer": customer})

        def trigger(workflow_id: str, key: str) -> WorkflowRun:
            path = f"/api/workflows/{workflow_id}/trigger"
            return self._api.post(path, body, WorkflowRun.from_json, key)

        def start(key: str) -> WorkflowRun:
            try:
                return trigger(found, key)
            except Conflict as conflict:
                if conflict.code != "duplicate":
                    raise
                # The key has a run, so this starts none. That run may be of another version.
                for row in rows:
                    with contextlib.suppress(Conflict, InvalidArgument):
                        return trigger(row["id"], key)
                raise

        if key is not None:
            return trigger(found, key)
        return start_once(f"workflow {name}", self._api.transport.encode([body, version]), start)

    def get(self, run_id: str) -> WorkflowRun:
        """Return a run's current state."""
        return self._api.get(_path(run_id), WorkflowRun.from_json)

    def wait(self, run_id: str, timeout: float | None = None) -> WorkflowRun:
        """Wait until a run has completed. Raises as `TaskHandle.result` does."""
        [row] = self._ending(run_id, timeout).run()
        return completed(row)

    def cancel(self, run_id: str, reason: str | None = None) -> WorkflowRun:
        """Cancel a run and its unfinished tasks."""
        return self._api.post(f"{_path(run_id)}/cancel", {"reason": reason}, WorkflowRun.from_json)

    def _ending(self, run_id: str, timeout: float | None) -> Ending:
        return Ending(self._api, _path(run_id), timeout, long_poll=False)


def completed(row: Any) -> WorkflowRun:
    """Return a run that has ended, or raise `NoResult`."""
    run = read_answer(WorkflowRun.from_json, row)
    if run.status != "COMPLETED":
        cause = f": {run.reason}" if run.reason else ""
        raise NoResult(f"run {run.id} is {run.status}{cause}", code=run.status.lower())
    return run


def _path(run_id: str) -> str:
    return f"/api/workflow-runs/{segment('run_id', run_id)}"
