"""The SDK's modules and folders import one another in one direction, and public paths stay."""

from __future__ import annotations

import ast
import importlib
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

import devart

_PACKAGE = Path(devart.__file__).parent
_MODULES = {
    ".".join(path.relative_to(_PACKAGE.parent).with_suffix("").parts).removesuffix(
        ".__init__"
    ): path
    for path in _PACKAGE.rglob("*.py")
}


def _imports(module: str) -> set[str]:
    """Return the SDK modules that a module imports, also in functions and for type checkers."""
    found: set[str] = set()
    for node in ast.walk(ast.parse(_MODULES[module].read_text())):
        if isinstance(node, ast.Import):
            found.update(alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module is not None:
            names = {f"{node.module}.{alias.name}" for alias in node.names}
            found |= names & _MODULES.keys() or {node.module}
    return found & _MODULES.keys()


def test_modules_have_no_import_cycle() -> None:
    assert "devart._worker.worker" in _imports("devart.client")
    TopologicalSorter({module: _imports(module) for module in _MODULES}).prepare()


def test_folders_have_no_import_cycle() -> None:
    folders: TopologicalSorter[Path] = TopologicalSorter()
    for module, path in _MODULES.items():
        folders.add(
            path.parent, *{_MODULES[other].parent for other in _imports(module)} - {path.parent}
        )
    folders.prepare()


@pytest.mark.parametrize(
    "path",
    [
        "agent.AgentSDK",
        "approvals.Approval",
        "async_agent.AsyncAgentSDK",
        "client.Client",
        "errors.BudgetRefused",
        "handler.Handler",
        "heartbeat.Heartbeat",
        "json_form.json_form",
        "knowledge.Passage",
        "lost_lease.LostLease",
        "models.Task",
        "pull_request.PullRequest",
        "sandbox.Sandbox",
        "spend.Spend",
        "steps.Step",
        "stops.Stop",
        "task_in_hand.NO_TASK",
        "task_threads.TaskThreads",
        "worker.Worker",
    ],
)
def test_a_public_name_is_importable_from_its_module_of_0_3_0(path: str) -> None:
    module, name = path.split(".")
    assert getattr(importlib.import_module(f"devart.{module}"), name) is getattr(devart, name)
