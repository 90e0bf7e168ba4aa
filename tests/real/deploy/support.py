"""What the deployment tests share: commands, servers, tools and the packages."""

# mypy: allow-untyped-defs, allow-untyped-calls
import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
import time
import tomllib
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
DEPLOY = ROOT / "services/deploy"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "devart"
PROGRAMS = Path(os.environ.get("CARGO_TARGET_DIR") or CACHE / "target") / "debug"
VERSION = tomllib.loads((ROOT / "Cargo.toml").read_text())["workspace"]["package"]["version"]
# Other tests take theirs from 12,000 on.
_PORTS = iter(range(10_000, 12_000))


def run(*command, check=True, **options):
    """Run a command and return its output, or its errors if it is expected to fail."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
    assert (done.returncode == 0) == check, f"{command}\n{done.stdout}\n{done.stderr}"
    return (done.stdout if check else done.stderr).strip()


def tool(name):
    """Return the path of a program from conda-forge."""
    prefix = CACHE / "deploy-tools"
    if not (prefix / "bin" / name).exists():
        packages = ["kubernetes-helm", "docker-compose", "actionlint", "kubernetes-client"]
        run("micromamba", "create", "-y", "-q", "-p", prefix, "-c", "conda-forge", *packages)
    return prefix / "bin" / name


def free_port():
    """Return an unused port, below those that the kernel gives to outgoing connections."""
    while True:
        port = next(_PORTS)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


def is_ready(url):
    """Whether a service's readiness check passes."""
    with contextlib.suppress(OSError), urllib.request.urlopen(f"{url}/readyz", timeout=10):
        return True
    return False


def succeeds(*command):
    """Whether a command exits with 0."""
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


class Scratch(contextlib.ExitStack):
    """A temporary directory and the servers of one test, all removed at its end."""

    def __enter__(self):
        super().__enter__()
        self.path = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="devart-deploy-")))
        self.path.chmod(0o755)
        self.servers = {}
        return self

    def start(self, name, *command, **options):
        """Start a server in a PID namespace, so that its children end with it."""
        unshare = ["unshare", "--pid", "--mount-proc", "--kill-child"]
        with (self.path / f"{name}.log").open("w") as log:
            server = subprocess.Popen([*unshare, *command], stdout=log, stderr=log, **options)
        self.servers[name] = server
        self.callback(server.wait)
        self.callback(server.kill)

    def wait(self, name, condition):
        """Wait until a server meets a condition. Fail with its log if it exits or hangs."""
        deadline = time.monotonic() + 600
        while not condition():
            is_alive = self.servers[name].poll() is None and time.monotonic() < deadline
            assert is_alive, f"{name}: {(self.path / f'{name}.log').read_text()[-4000:]}"
            time.sleep(0.5)

    def pack(self, **variables):
        """Return the directory of the packages: TEST_DIST, or else the current build, packed."""
        if "TEST_DIST" in os.environ:
            return Path(os.environ["TEST_DIST"]).resolve()
        # Building the profile `release` would compile everything again.
        env = {**os.environ, "DEVART_PG": "15", "DIST_PROFILE": "dev", **variables}
        run(DEPLOY / "packages/pack", self.path / "dist", env=env)
        return self.path / "dist"

    def venv(self, name, *requirements):
        """Install requirements into a new virtual environment and return its Python."""
        run("python3", "-m", "venv", self.path / name)
        run(self.path / name / "bin/pip", "install", "-q", "--no-compile", *requirements)
        return self.path / name / "bin/python"

    def compose(self):
        """Copy the Compose project, without anyone's secrets, and return its directory."""
        ignore = shutil.ignore_patterns("*.env", "kubeconfig", "mcp.json", "backups", "*.dump")
        return shutil.copytree(DEPLOY / "compose", self.path / "a/b/compose", ignore=ignore)
