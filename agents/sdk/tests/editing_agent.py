"""An agent that changes its workspace at random: `editing_agent.py API_URL`.

Each line of its input is `KEY VERSION POINT`. A new process then makes one attempt, and is killed
at that point, counted in requests, responses and edits. It prints `killed` or `ended`.
"""

import contextlib
import os
import random
import shutil
import signal
import sys
from functools import partial

import httpx
from five_steps_agent import Mortal, MortalClient

from devart._transport.transport import _tls

ROUNDS = 3
_NAMES = ["a.py", "b c.txt", "é", "src", "src/a.py", "src/deep", "src/deep/d", "docs/x"]


def files_in(folder):
    """Describe each entry of a folder."""
    return {
        str(it.relative_to(folder)): f"-> {it.readlink()}"
        if it.is_symlink()
        else f"{it.stat().st_mode:o} {it.read_bytes() if it.is_file() else None}"
        for it in folder.rglob("*")
    }


def change(folder, draw, live):
    """Make three changes. One that is impossible raises, and leaves the earlier ones."""
    for _ in range(3):
        path, other = (folder / name for name in draw.sample(_NAMES, 2))
        path.parent.mkdir(parents=True, exist_ok=True)
        action = draw.choice(["append", "append", "rename", "delete", "link", "chmod"])
        if action == "link":
            path.symlink_to(other.name)
        elif action == "append" or not path.exists():
            with path.open("ab") as file:
                file.write((folder / "VERSION").read_bytes() + draw.randbytes(4) + b"\r\n")
        elif action == "rename":
            path.rename(other)
        elif action == "chmod":
            path.chmod(0o750)
        elif path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()
        live()


def work(folder, seed, version, sdk=None, model=None):
    """Return the files that were pushed, and the final ones. Without `sdk`, it is a calm run."""
    (folder / "VERSION").write_text(version)
    (folder / "a.py").write_text("checked out")

    def edit(number: int):
        change(folder, random.Random(f"{seed} {number}"), sdk.mortal.live if sdk else int)

    def push():
        return files_in(folder)

    def note(number):
        with (folder / "notes").open("a") as file:
            file.write(f"{number}\n")

    if sdk:
        edit, push = sdk.tool(edit, effect="idempotent"), sdk.tool(push, approval=True)
    for number in range(ROUNDS):
        if sdk:
            ask(sdk, model, number)
            sdk.step("note", effect="idempotent", numbered=True)(partial(note, number))
        else:
            note(number)
        if number == ROUNDS - 1:
            pushed = push()
        for it in (2 * number, 2 * number + 1):
            with contextlib.suppress(OSError):
                edit(it)
    return [pushed, files_in(folder)]


def ask(sdk, model, number):
    """Make a model call, from which the task can be forked."""
    gateway = sdk.gateway()
    httpx.post(
        f"{gateway['base_url']}/chat/completions",
        headers={"Authorization": f"Bearer {gateway['api_key']}"},
        json={"model": model, "messages": [{"role": "user", "content": f"mock:say={number}"}]},
        verify=False,
        timeout=60,
    ).raise_for_status()


def attempt(api_url, key, version, point):
    with MortalClient(api_url, key, volatile=["mortal"]) as sdk:
        sdk.mortal = Mortal(int(point))
        sdk.run(lambda task: work(sdk.workspace(), version=version, sdk=sdk, **task.payload), 1)


if __name__ == "__main__":
    _tls()
    for line in sys.stdin:
        if (child := os.fork()) == 0:
            attempt(sys.argv[1], *line.split())
            os._exit(0)
        _, status = os.waitpid(child, 0)
        assert status in {0, signal.SIGKILL}, f"the agent ended with {status}"
        sys.stdout.write("killed\n" if status else "ended\n")
        sys.stdout.flush()
