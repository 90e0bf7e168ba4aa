"""What `cargo deny` says of our crates without the network: licences, doubles, bans and sources.

`devart setup --checks` brings the program where there is micromamba. Elsewhere this ends with 77,
as whatever could not be tried, and `tests/check/run` says at its end that nobody looked.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from repository import ROOT

NOT_TO_BE_HAD = 77
_NAME = "cargo-deny"
_CHECKS = ("licenses", "bans", "sources")
# `deny.toml` may excuse second versions of crates that no platform takes.
_LEFT_TO_OTHERS = ("unmatched-skip", "unnecessary-skip")


def program(path: str, cache: Path) -> str | None:
    """Return where cargo-deny is: on PATH, or where set-up keeps it."""
    kept = [str(folder) for folder in sorted(cache.glob(f"{_NAME}-*"), reverse=True)]
    return shutil.which(_NAME, path=os.pathsep.join([path, *kept]))


def _cache() -> Path:
    """Return the folder of what all clones share, as `devart setup` has it."""
    base = os.environ.get("XDG_CACHE_HOME")
    return Path(base or Path.home() / ".cache", "devart")


def check(found: str | None, root: Path = ROOT) -> int:
    """Ask cargo-deny; return how it ended."""
    if found is None:
        print("cargo-deny is not to be had here: install it, or micromamba, which brings it")
        return NOT_TO_BE_HAD
    allowed = [option for lint in _LEFT_TO_OTHERS for option in ("--allow", lint)]
    command = [found, "--locked", "--all-features", "check", *allowed, *_CHECKS]
    return subprocess.run(command, cwd=root, check=False).returncode


if __name__ == "__main__":
    sys.exit(check(program(os.environ.get("PATH", ""), _cache())))
