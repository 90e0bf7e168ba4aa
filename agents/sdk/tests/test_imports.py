"""The SDK's modules and folders import one another in one direction."""

from __future__ import annotations

import ast
from graphlib import TopologicalSorter
from pathlib import Path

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
