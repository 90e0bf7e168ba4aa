"""Postgres, RabbitMQ and devart's programs on loopback, for the failover and upgrade tests.

Each test's first two arguments are the folder of devart's programs, and that of PostgreSQL's.
"""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx

PATIENCE_SECONDS = 240
_BARE = {"PATH": "/usr/bin:/bin", "LANG": "C.UTF-8"}
_taken: set[int] = set()


def free_port() -> int:
    """Return a port that is not in use, and that no outgoing connection will take."""
    while True:
        port = 20_000 + secrets.randbelow(10_000)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            if port not in _taken:
                _taken.add(port)
                return port


def wait_until(what: str, condition: Callable[[], object]) -> None:
    """Wait for a condition, and fail if it never holds."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"gave up waiting until {what}"
        time.sleep(0.3)
    print(f"ok: {what}", flush=True)


def is_ready(url: str) -> bool:
    """Return whether a service says that it is ready."""
    try:
        return httpx.get(f"{url}/readyz", trust_env=False, verify=False).is_success
    except httpx.TransportError:
        return False


def _as(user: str) -> dict[str, Any]:
    return {"user": user, "group": user, "extra_groups": []} if os.geteuid() == 0 else {}


class Machine:
    """A temporary folder and the processes that run in it."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.programs, self.postgres = (Path(it).resolve() for it in sys.argv[1:3])
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def directory(self, name: str, user: str) -> Path:
        """Create a server's private folder."""
        path = self.folder / name
        path.mkdir(mode=0o700)
        if os.geteuid() == 0:
            shutil.chown(path, user, user)
        return path

    def run(self, command: list[Any], env: dict[str, str] | None = None, **options: Any) -> str:
        """Run a command to its end, and return its output."""
        done = subprocess.run(
            command,
            env=_BARE | (env or {}),
            cwd=self.folder,
            capture_output=True,
            text=True,
            check=False,
            **options,
        )
        assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
        return str(done.stdout).strip()

    def devart(self, url: str, *arguments: str, **env: str) -> str:
        """Run the CLI outside a clone."""
        env |= {"DATABASE_URL": url, "DEVART_ENV_DIR": str(self.folder / "etc")}
        return self.run([self.programs / "devart", *arguments], env)

    def start(self, name: str, command: list[Any], env: dict[str, str], **options: Any) -> None:
        """Start a process, which nothing restarts."""
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(
                command,
                env=_BARE | env,
                cwd=self.folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                **options,
            )

    def service(self, name: str, bind: str, env: dict[str, str]) -> str:
        """Start one replica of a service, and return its URL."""
        port = free_port()
        program = self.programs / f"devart-{name}"
        self.start(f"{name}-{port}", [program], env | {bind: f"127.0.0.1:{port}"})
        return f"http://127.0.0.1:{port}"

    def mock(self, name: str) -> str:
        """Start the mock of an external service, and return its URL."""
        port = free_port()
        self.start(name, [self.programs / "devart", "stand-in", name, "--port", str(port)], {})
        return f"http://127.0.0.1:{port}"

    def broker(self) -> str:
        """Start RabbitMQ, and return its URL."""
        home, password = self.directory("broker", "rabbitmq"), secrets.token_hex(16)
        port, mapper = free_port(), str(free_port())
        (home / "rabbitmq.conf").write_text(
            f"listeners.tcp.local = 127.0.0.1:{port}\n"
            f"default_user = devart\ndefault_pass = {password}\n"
        )
        (home / "rabbitmq.conf").chmod(0o644)
        self.start("epmd", ["epmd", "-address", "127.0.0.1", "-port", mapper], {})
        env = {
            "HOME": str(home),
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            "ERL_EPMD_PORT": mapper,
            "RABBITMQ_ALLOW_INPUT": "1",
            "RABBITMQ_NODENAME": f"failover_{port}@localhost",
            "RABBITMQ_DIST_PORT": str(free_port()),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1} "
            "+sbwt none +sbwtdcpu none +sbwtdio none",
            "RABBITMQ_CONF_ENV_FILE": str(home / "env.conf"),
            "RABBITMQ_CONFIG_FILE": str(home / "rabbitmq.conf"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(home / "plugins"),
            "RABBITMQ_MNESIA_BASE": str(home / "mnesia"),
            "RABBITMQ_LOG_BASE": str(home),
            "RABBITMQ_LOGS": "-",
        }
        command = ["/usr/lib/rabbitmq/bin/rabbitmq-server", "-noinput"]
        self.start("broker", command, env, **_as("rabbitmq"))
        return f"amqp://devart:{password}@127.0.0.1:{port}"

    def kill(self, name: str) -> None:
        """End a process and its children at once, as a power failure would."""
        process = self.processes.pop(name)
        if process.poll() is None:
            process.send_signal(signal.SIGSTOP)
            with contextlib.suppress(OSError):
                children = Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text()
                for child in children.split():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(child), signal.SIGKILL)
            process.kill()
        process.wait()


@contextlib.contextmanager
def machine() -> Iterator[Machine]:
    """Provide a machine, show its logs after a failure, and end its processes."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    with tempfile.TemporaryDirectory(prefix="devart-real-", ignore_cleanup_errors=True) as folder:
        Path(folder).chmod(0o755)
        it = Machine(Path(folder))
        try:
            yield it
        except Exception:
            for log in sorted(it.folder.glob("*.log")):
                lines = log.read_text(errors="replace").splitlines()[-5:]
                print(f"--- {log.name}", *(line[:300] for line in lines), sep="\n")
            raise
        finally:
            for name in reversed(list(it.processes)):
                it.kill(name)


class Postgres:
    """A server with the database `postgres`, or a standby of another.

    `libraries` is a folder with another build of pg_devart than the installed one.
    """

    def __init__(
        self,
        machine: Machine,
        name: str,
        primary: Postgres | None = None,
        libraries: Path | None = None,
    ) -> None:
        self.machine, self.name, self.port = machine, name, free_port()
        self.password: str = primary.password if primary else secrets.token_hex(16)
        self.url = f"postgres://postgres:{self.password}@127.0.0.1:{self.port}/postgres"
        data = self._data = machine.directory(name, "postgres")
        if primary:
            options = ["-d", primary.url, "--write-recovery-conf", "--checkpoint=fast"]
            self._run("pg_basebackup", "-D", data, "--no-sync", *options)
        else:
            secret = machine.folder / "password"
            secret.write_text(self.password)
            secret.chmod(0o644)
            options = ["--auth=scram-sha-256", f"--pwfile={secret}", "--encoding=UTF8"]
            self._run("initdb", "-D", data, "-U", "postgres", "--no-sync", *options)
            secret.unlink()
        self._start(f"{libraries}:$libdir" if libraries else "$libdir")

    def restart(self) -> None:
        """Shut down cleanly, and start with the installed build of pg_devart."""
        process = self.machine.processes[self.name]
        process.send_signal(signal.SIGINT)
        process.wait(PATIENCE_SECONDS)
        self._start("$libdir")

    def _start(self, library_path: str) -> None:
        machine, name, data = self.machine, self.name, self._data
        settings = [
            f"dynamic_library_path={library_path}",
            f"port={self.port}",
            "listen_addresses=127.0.0.1",
            "unix_socket_directories=",
            "dynamic_shared_memory_type=mmap",
            "max_connections=200",
            "wal_level=logical",
            "shared_preload_libraries=pg_devart",
            "devart.database=postgres",
        ]
        command = [machine.postgres / "postgres", "-D", data, *(f"--{it}" for it in settings)]
        machine.start(name, command, {}, **_as("postgres"))
        probe = [str(machine.postgres / "pg_isready"), "-q", "-d", self.url]
        wait_until(f"{name} accepts connections", lambda: subprocess.call(probe) == 0)

    def _run(self, program: str, *arguments: Any) -> None:
        self.machine.run([self.machine.postgres / program, *arguments], **_as("postgres"))

    def sql(self, script: str) -> str:
        """Run SQL as the superuser, and return its unaligned output."""
        psql = [self.machine.postgres / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-d", self.url]
        return self.machine.run(psql, input=script)

    def rows(self, query: str) -> list[dict[str, Any]]:
        """Return the rows of a query."""
        rows: list[dict[str, Any]] = json.loads(
            self.sql(f"select coalesce(jsonb_agg(q), '[]') from ({query}) q")
        )
        return rows
