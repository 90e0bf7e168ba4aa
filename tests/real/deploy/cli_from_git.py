"""cargo installs the CLI from a git URL. This compiles it from scratch."""

# mypy: allow-untyped-calls
from support import ROOT, VERSION, Scratch, run

with Scratch() as scratch:
    places = [f"--root={scratch.path}", f"--target-dir={scratch.path}/target"]
    run("cargo", "install", "--locked", "--git", ROOT.as_uri(), *places, "devart-cli", cwd=ROOT)
    devart = scratch.path / "bin/devart"
    assert run(devart, "--version", cwd=scratch.path) == f"devart {VERSION}"
    assert "create_task" in run(devart, "schema", cwd=scratch.path)
