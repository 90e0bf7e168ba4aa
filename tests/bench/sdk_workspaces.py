"""Measures the workspaces of both SDKs. Prints each figure as: what, measured, target, met.

Usage: sdk_workspaces.py [FILES...], with DEVART_API_URL, DEVART_API_KEY and a supervisor's
DEVART_TOKEN. The queue must be empty.

A task's payload has shell commands. The agent runs `prepare`, and each of `edits` in a tool call.
For each call it returns the SDK's seconds before and after the edit, and the number that `probe`
prints. It requeues the task until it has had `attempts`.
"""

import os
import random
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median
from typing import Any

import httpx

HERE = Path(__file__).resolve().parent
NODE = str(HERE / "../../.devart/node/node")
AGENTS = {
    "Python": [sys.executable, str(HERE / "workspace_agent.py")],
    "TypeScript": [NODE, str(HERE / "workspace_agent.mjs")],
}
EDITS = 100
FILE_BYTES = 2000
# At the smaller size, the garbage collector of Node.js has reached its steady state.
LARGE_FILES_MIB = (128, 512)
TIME_GIT_STATUS = "TIMEFORMAT=%R; { time git status --porcelain >/dev/null; } 2>&1"
API = httpx.Client(
    base_url=os.environ["DEVART_API_URL"] + "/api",
    headers={"Authorization": "Bearer " + os.environ["DEVART_TOKEN"]},
    timeout=60,
    trust_env=False,
)


def report(what: str, measured: str, target: str = "", *, met: bool = True) -> None:
    """Print a figure."""
    print(what, measured, target, str(met).lower(), sep="\t", flush=True)


def get(path: str) -> httpx.Response:
    """Read from the API."""
    return API.get(path).raise_for_status()


def file_name(number: int) -> str:
    """Return the path of one of the repository's files. A folder has 25."""
    return f"{number // 1000}/{number // 25}/{number}.txt"


def make_repository(folder: Path, files: int) -> None:
    """Commit files of text that compresses to half its size."""
    for number in range(files):
        path = folder / file_name(number)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(random.randbytes(FILE_BYTES // 2).hex())
    commit = "git -c user.name=bench -c user.email=bench@example.org -c gc.auto=0 commit -qm files"
    # With this threshold, git writes one pack, as a clone has it.
    script = f"git init -q; git -c core.bigFileThreshold=1 add .; {commit}"
    subprocess.run(["/bin/sh", "-ec", script], cwd=folder, check=True)


def run_task(sdk: str, attempts: int, **payload: object) -> tuple[dict[str, Any], list[int]]:
    """Run each attempt in a new process. Return the task, and each process's peak memory in MiB."""
    body = {"title": "workspace", "payload": {**payload, "attempts": attempts}}
    task_id = API.post("/tasks", json=body).raise_for_status().json()["id"]
    peaks = []
    for _ in range(attempts):
        process = os.posix_spawn(AGENTS[sdk][0], AGENTS[sdk], os.environ)
        peaks.append(os.wait4(process, 0)[2].ru_maxrss // 1024)
    task = get(f"/tasks/{task_id}").json()
    if task["status"] != "DONE":
        sys.exit(f"the task of the {sdk} agent is {task['status']}: {task['last_error']}")
    return task, peaks


def measure_edits(sdk: str, origin: str, files: int) -> None:
    """Report the time of a save, and the storage of all of them."""
    # git rereads the files that are as new as its index.
    prepare = f"git clone -q {shlex.quote(origin)} .; sleep 2; git status"
    edits = [f"echo >>{file_name(number * files // EDITS)}" for number in range(EDITS)]
    task, _ = run_task(sdk, 1, prepare=prepare, edits=edits, probe=TIME_GIT_STATUS)
    before, save, git = (median(column) for column in zip(*task["result"], strict=True))

    def compared(seconds: float) -> str:
        return f"{seconds / git:.1f}x git status ({seconds * 1000:.0f} ms, {git * 1000:.0f} ms)"

    name = f"{sdk} SDK, {files:,} files"
    report(f"{name}: saving after one edit", compared(save), "at most 5x", met=save <= 5 * git)
    report(f"{name}: beginning a call", compared(before))
    report(f"{name}: beginning the first call", f"{task['result'][0][0]:.1f} s")
    route = f"/tasks/{task['id']}"
    [workspace] = get(f"{route}/workspaces").json()["items"]
    sizes = [len(get(f"{route}/workspace-archives/{it}").content) for it in workspace["changes"]]
    ratio = sum(sizes) / (EDITS * FILE_BYTES)
    measured = f"{ratio:.2f}x the changed files"
    report(f"{name}: storage for {EDITS} edits", measured, "at most 2x", met=ratio <= 2)


def measure_memory(sdk: str) -> None:
    """Report the peak memory with a file that does not compress, and with a larger one."""
    small, large = LARGE_FILES_MIB
    edits = [f"head -c {size}M /dev/urandom >large" for size in LARGE_FILES_MIB]
    peaks = [run_task(sdk, 2, prepare="", edits=[it], probe="stat -c %s large")[1] for it in edits]
    for action, first, second in zip(("save", "restore"), *peaks, strict=True):
        what = f"{sdk} SDK: memory of a {action}, with a file of {small} and of {large} MiB"
        is_flat = second - first < (large - small) / 10
        report(what, f"{first} and {second} MiB", "does not grow", met=is_flat)


def main() -> None:
    """Compile the TypeScript SDK, and measure."""
    tsc = [NODE, "node_modules/typescript/bin/tsc", "--noCheck"]
    subprocess.run(tsc, cwd=HERE / "../../agents/sdk-ts", check=True)
    for files in [int(it) for it in sys.argv[1:]] or [5000, 50_000]:
        with tempfile.TemporaryDirectory() as origin:
            make_repository(Path(origin), files)
            for sdk in AGENTS:
                measure_edits(sdk, origin, files)
    for sdk in AGENTS:
        measure_memory(sdk)


if __name__ == "__main__":
    main()
