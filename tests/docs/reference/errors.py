"""The generated part of the error reference, and a check of its handwritten table of API codes."""

from __future__ import annotations

import re
from collections.abc import Iterator

from pages import ROOT, table
from python_sdk import public_names, summary

_CODE = re.compile(r'(?:ApiError|Self)::new\(\s*(?:StatusCode::\w+|status),\s*"([a-z_]+)"')


def _require_api_codes() -> None:
    page = (ROOT / "docs/reference/errors.md").read_text(encoding="utf-8")
    sources = (path.read_text(encoding="utf-8") for path in ROOT.glob("services/api/**/*.rs"))
    codes = {code for source in sources for code in _CODE.findall(source)}
    if missing := sorted(code for code in codes if f"`{code}`" not in page):
        raise SystemExit(f"Add these API error codes to docs/reference/errors.md: {missing}")


def blocks() -> Iterator[str]:
    """Describe the SDK's exceptions."""
    _require_api_codes()
    yield "## Python exceptions"
    yield table(
        ["exception", "base class", "meaning"],
        (
            [f"`{name}`", f"`{value.__bases__[0].__name__}`", summary(value)]
            for name, value in public_names()
            if isinstance(value, type) and issubclass(value, BaseException)
        ),
    )
