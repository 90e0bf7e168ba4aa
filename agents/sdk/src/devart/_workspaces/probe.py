"""Reading the state of a plain sandbox's files, with the programs of coreutils or BusyBox."""

from __future__ import annotations

import base64
import shlex
import zlib
from collections.abc import Callable

from devart._workspaces.disk.scanner import DEFAULT_EXCLUDE

Run = Callable[[list[str]], str | None]
"""Runs a command in /work. Returns its whole output, or None if it fails."""

_MAX_LISTING_BYTES = 64 << 20
_EXCLUDED = " ".join(f"-o -name {shlex.quote(it)}" for it in DEFAULT_EXCLUDE)
# Of .git, only the branches count: reading commands change the index.
_LIST = (
    "stat -c %z . >/dev/null && find . -prune >/dev/null && "
    rf"find . \( -path ./.tmp {_EXCLUDED} -o -path '*/.git/*' ! -path '*/.git/refs' "
    r"! -path '*/.git/refs/heads*' \) -prune -o \( -type f -o -type l \) "
    "-exec stat -c '%i %s %z %n' {} + 2>/dev/null | gzip -1 | base64"
)
_SUM = (
    'for f; do if [ -L "$f" ]; then readlink "$f" | md5sum; elif [ -f "$f" ]; then '
    '[ -x "$f" ] && printf x; md5sum <"$f"; else echo; fi || exit; done'
)


def list_files(run: Run) -> dict[str, str] | None:
    """Return a stamp of each file by its relative path, or None if that is not possible."""
    try:
        unzip = zlib.decompressobj(wbits=31)
        text = unzip.decompress(
            base64.b64decode(run(["sh", "-c", _LIST]) or ""), _MAX_LISTING_BYTES
        )
    except (ValueError, zlib.error):
        return None
    lines = (it.partition(" ./") for it in text.decode(errors="replace").split("\n"))
    return {path: stamp for stamp, _, path in lines if path} if unzip.eof else None


def checksums(run: Run, paths: list[str]) -> dict[str, str]:
    """Return a checksum of each file, which is "" for a missing one, or none if that fails."""
    output = run(["sh", "-c", _SUM, "sh", *(f"./{it}" for it in paths)]) if paths else None
    sums = [it[:16] for it in (output or "").splitlines()]
    return dict(zip(paths, sums, strict=True)) if len(sums) == len(paths) else {}
