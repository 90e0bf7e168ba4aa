"""A reader of a guide, in a shell with a home directory and a clone of their own."""

import contextlib
import os
import pty
import re
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
EMAIL = "ada@example.org"
PASSWORD = "correct horse battery"
TIMEOUT_SECONDS = 600

_RECORDED = ("API_URL", "DATABASE_URL", "GATEWAY_URL", "SUPABASE_JWT_SECRET")


def blocks(guide: str, language: str) -> list[str]:
    """Return a guide's code blocks in one language, with the test's API as the example host."""
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    text = text.replace("https://devart.example.org", os.environ["API_URL"])
    return re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)


class Reader:
    """Runs scripts in a clone where `make up` has run."""

    def __init__(self, home: Path) -> None:
        self.home = home
        self.clone = home / "clone"
        programs = self.clone / ".devart/bin"
        programs.mkdir(parents=True)
        (programs / "devart").symlink_to(os.environ["DEVART"])
        for folder in ("pg_devart", "dev"):
            (self.clone / folder).symlink_to(ROOT / folder)
        lines = (f"{name}='{os.environ[name]}'\n" for name in _RECORDED)
        (self.clone / ".devart/env").write_text("".join(lines))
        hidden = ("DEVART", "XDG_", "RABBITMQ_", *_RECORDED)
        self.env = {
            "NPM_CONFIG_USERCONFIG": str(Path.home() / ".npmrc"),
            "NPM_CONFIG_CACHE": str(Path.home() / ".npm"),
            **{name: it for name, it in os.environ.items() if not name.startswith(hidden)},
            "HOME": str(home),
            "PATH": f"{programs}:{ROOT}/.devart/venv/bin:{ROOT}/.devart/node:{os.environ['PATH']}",
        }

    def create_account(self) -> None:
        """Make the reader an admin."""
        command = f"devart user add {EMAIL} --role admin --password-stdin"
        self.run(f"echo {shlex.quote(PASSWORD)} | {command}")

    def run(self, script: str, *, typed: str = "", interrupt_at: str | None = None) -> str:
        """Run a script and return its output. Press Ctrl-C once it has printed `interrupt_at`."""
        with self.start(script, typed) as (shell, output):
            deadline = time.monotonic() + TIMEOUT_SECONDS
            while shell.poll() is None:
                assert time.monotonic() < deadline, f"{script}\nhangs after:\n{output()}"
                if interrupt_at and interrupt_at in output():
                    os.killpg(shell.pid, signal.SIGINT)
                    interrupt_at = None
                time.sleep(0.05)
            assert shell.returncode == 0, f"{script}\nfailed after:\n{output()}"
            return output().strip()

    @contextlib.contextmanager
    def start(
        self, script: str, typed: str = ""
    ) -> Iterator[tuple[subprocess.Popen[bytes], Callable[[], str]]]:
        """Run a script during a block. Its input is a terminal with the `typed` text."""
        keyboard, terminal = pty.openpty()
        os.write(keyboard, typed.encode())
        with tempfile.NamedTemporaryFile() as log:
            shell = subprocess.Popen(
                ["bash", "-euo", "pipefail", "-c", script],
                cwd=self.clone,
                env=self.env,
                stdin=terminal,
                stdout=log,
                start_new_session=True,
            )
            try:
                yield shell, lambda: Path(log.name).read_text(errors="replace")
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(shell.pid, signal.SIGKILL)
                shell.wait()
                os.close(keyboard)
                os.close(terminal)
