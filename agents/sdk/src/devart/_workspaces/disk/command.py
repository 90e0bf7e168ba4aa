"""The program that runs one operation of a `Tree` inside a sandbox."""

from __future__ import annotations

import gc
import json
import pickle
import sys
from pathlib import Path

from devart._workspaces.disk.states import Refused
from devart._workspaces.disk.tree import Tree


def main(scratch: str, operation: str) -> None:
    """Read the arguments from stdin, and print the `result` or why it was `refused`."""
    gc.disable()  # It would double the time to load a large tree.
    arguments, result = json.load(sys.stdin), None
    kept = Path(scratch, "tree.pickle")  # It never leaves the sandbox.
    if operation == "open":
        tree = Tree(*arguments)
    else:
        tree = pickle.loads(kept.read_bytes())
        try:
            result = getattr(tree, operation)(*arguments)
        except Refused as error:
            json.dump({"refused": str(error)}, sys.stdout)
            return
    kept.write_bytes(pickle.dumps(tree))
    json.dump({"result": result}, sys.stdout)
