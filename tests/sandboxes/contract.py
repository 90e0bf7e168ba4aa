"""Usage: contract.py [IMAGE]. What an agent can expect of a sandbox, local or in a pod.

It needs DEVART_API_URL and DEVART_API_KEY, and an image with GNU or BusyBox tools.
"""

import os
import sys
import tempfile
import time
from pathlib import Path

import httpx
import pytest

from devart import AgentSDK, CommandResult, InvalidArgument, NotFound, Sandbox

DISK_MIB = 16


def sh(box: Sandbox, script: str, timeout: float = 60) -> CommandResult:
    """Run a script."""
    return box.run(["sh", "-c", script], timeout=timeout)


def sleepers(box: Sandbox, seconds: int) -> int:
    """Count the processes that sleep for so long."""
    listed = sh(box, "cat /proc/[0-9]*/cmdline 2>/dev/null").stdout
    return listed.count(f"sleep\0{seconds}\0")


def commands(box: Sandbox) -> None:
    """Exit codes and both outputs arrive, and only /work and /tmp are writable."""
    assert sh(box, "pwd; echo oh >&2; exit 3") == CommandResult(3, "/work\n", "oh\n")
    assert box.run(["no-such-program"]).exit_code == 127
    assert sh(box, "kill -TERM $$").exit_code == 143
    assert box.run(["touch", "/work/a", "/tmp/a"]).ok
    assert "Read-only" in box.run(["touch", "/bin/mine"]).stderr
    long = sh(box, "head -c 3000000 /dev/zero")
    assert (long.exit_code, len(long.stdout), long.truncated) == (0, 1 << 20, True)


def standard_input(box: Sandbox) -> None:
    """Check that a command may read all of its input, a part of it, or nothing."""
    text = "line\n" * 100_000
    assert box.run(["cat"]) == CommandResult(0)
    assert box.run(["cat"], stdin=text) == CommandResult(0, text)
    assert box.run(["head", "-n1"], stdin=text) == CommandResult(0, "line\n")
    assert box.run(["false"], stdin=text) == CommandResult(1)
    assert box.run(["no-such-program"], stdin=text).exit_code == 127


def timeouts(box: Sandbox) -> None:
    """Check that a timeout kills what its command has started, and nothing of another command."""
    assert sh(box, "sleep 900 >/dev/null 2>&1 & echo begun") == CommandResult(0, "begun\n")
    assert box.run(["env", "-i", "sleep", "303"], timeout=2).exit_code is None
    script = "sleep 303 & setsid sleep 303 & (env -i sleep 303 &); env -i timeout 999 sleep 303"
    assert sh(box, f"echo begun; {script}", timeout=5) == CommandResult(None, "begun\n")
    deadline = time.monotonic() + 60
    while left := sleepers(box, 303):
        assert time.monotonic() < deadline, f"{left} processes outlived their timeout"
        time.sleep(0.2)
    assert sleepers(box, 900) == 1


def background_output(box: Sandbox) -> None:
    """Check that a background process can write more than a pipe holds after its command."""
    write = "seq 30000 && seq 30000 >&2; echo $? >status"
    assert sh(box, f"(until [ -e go ]; do sleep 0.1; done; {write}) &").ok
    assert sh(box, "touch go; until [ -s status ]; do sleep 0.1; done; cat status").stdout == "0\n"


def own_server(box: Sandbox) -> None:
    """Check that a server which logs its requests is reachable by name and by address."""
    assert box.run(["grep", "-w", "localhost", "/etc/hosts"]).ok
    if sh(box, "command -v python3").ok:
        serve = "python3 -m http.server 8000"
        script = "import sys, urllib.request as r; print(r.urlopen(sys.argv[1]).read().decode())"
        get = f"python3 -c '{script}'"
    elif sh(box, "command -v httpd").ok:
        serve, get = "httpd -f -v -p 8000", "wget -qO-"
    else:
        return
    assert sh(box, f"echo served >page; {serve} &").ok
    for host in ("127.0.0.1", "localhost"):
        result = sh(box, f"until {get} http://{host}:8000/page; do sleep 0.2; done")
        assert result.stdout.strip() == "served", result.stderr[-1000:]


def files(box: Sandbox) -> None:
    """Files and folders arrive whole, also in place of /work."""
    data = bytes(range(256)) * 8192
    box.write("/work/new/data", data)
    assert box.read("/work/new/data") == data
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        box.write("/work", folder)
        (folder / "src").mkdir()
        (folder / "src/.hidden").write_text("a")
        for path in ("/work", "/tmp", "/work/project"):
            box.write(path, folder)
            assert box.read(f"{path}/src/.hidden") == b"a", path
    assert box.read("/work/new/data") == data


def refused_files(box: Sandbox) -> None:
    """Check that a failed transfer names its cause, however much was left to send."""
    for size in (1, 2_000_000, 30_000_000):
        with pytest.raises(InvalidArgument, match="Read-only"):
            box.write("/bin/new/file", b"x" * size)
    with pytest.raises(NotFound):
        box.read("/work/nothing")


def disk(box: Sandbox, enforced: str) -> None:
    """Check that the disk limit holds where `enforced` says so, and only there."""
    fits = sh(box, f"head -c {2 * DISK_MIB << 20} /dev/zero >big").ok
    if "The disk limit was not verified" not in enforced:
        claim = "The disk limit is not enforced" if fits else "The disk limit is enforced"
        assert claim in enforced, enforced


def main(image: str | None = None) -> None:
    """Run every case in one sandbox."""
    api, key = os.environ["DEVART_API_URL"], os.environ["DEVART_API_KEY"]
    with (
        AgentSDK(api, key) as sdk,
        sdk.sandbox(image, cpu=0.3, memory_mib=128, disk_mib=DISK_MIB) as box,
    ):
        for case in (commands, standard_input, timeouts, background_output, files, refused_files):
            case(box)
        own_server(box)
        url, headers = f"{api}/api/sandboxes/{box.id}", {"x-agent-key": key}
        disk(box, httpx.get(url, headers=headers, trust_env=False, timeout=60).json()["enforced"])


if __name__ == "__main__":
    main(*sys.argv[1:])
