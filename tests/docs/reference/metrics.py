"""The metrics reference, from the list that supplies the services' help texts."""

from __future__ import annotations

from collections.abc import Iterator

from pages import ROOT, table


def blocks() -> Iterator[str]:
    """Describe every metric."""
    lines = (ROOT / "services/kit/src/metrics.tsv").read_text(encoding="utf-8").splitlines()
    rows = sorted(line.split("\t") for line in lines if line.startswith("devart_"))
    yield table(
        ["metric", "type", "description"], ([f"`{name}`", kind, text] for name, kind, text in rows)
    )
