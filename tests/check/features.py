"""With pg_devart and without it, crates are compiled with the same features.

`make up` compiles once with it, for the extension, and `make test` afterwards without it. A crate
that has other features then is compiled again, with all that stands on it: minutes.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator

from repository import ROOT, Finding, report

# As `devart setup` builds (dev/stack/src/setup/compile.rs).
_WITH_EXTENSION = (
    "--workspace",
    "--exclude=devart-tests",
    "--exclude=devart-test-kubernetes",
    "--exclude=devart-bench",
    "--no-default-features",
    "--features=pg_devart/pg15",
)


def crates(*selection: str) -> set[str]:
    """Return each crate of these packages, with its features."""
    command = ["cargo", "tree", "--locked", "--prefix=none", "--edges=normal,build"]
    listed = subprocess.run(
        [*command, "--format={p} with features {f}", *selection],
        cwd=ROOT,
        check=True,
        stdout=subprocess.PIPE,
        text=True,
    )
    return {line.removesuffix(" (*)") for line in listed.stdout.splitlines() if line}


def different(without: set[str], with_it: set[str]) -> Iterator[Finding]:
    """Find crates that are in both builds, but not as the first one has compiled them."""
    shared = {_name(crate) for crate in with_it}
    for crate in sorted(without - with_it):
        if _name(crate) in shared:
            text = f"{crate}, but with others beside pg_devart: it is compiled twice"
            yield Finding("Cargo.toml", 0, text)


def _name(crate: str) -> str:
    return crate.partition(" with features ")[0]


if __name__ == "__main__":
    report(lambda: different(crates(), crates(*_WITH_EXTENSION)))
