"""pip installs the SDK from a git URL."""

# mypy: allow-untyped-calls
from support import ROOT, VERSION, Scratch, run

with Scratch() as scratch:
    python = scratch.venv("venv", f"git+{ROOT.as_uri()}#subdirectory=agents/sdk")
    program = (
        "from devart import AgentSDK; import importlib.metadata as m; print(m.version('devart'))"
    )
    assert run(python, "-c", program, cwd=scratch.path) == VERSION
