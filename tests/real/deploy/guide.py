"""What the tests of the guides share: their code blocks, and waiting."""

import re
import time
from collections.abc import Callable

from support import ROOT


def block(page: str, words: str) -> str:
    """Return the first shell block of a page in docs/operations that has these words."""
    text = (ROOT / "docs/operations" / page).read_text()
    blocks: list[str] = re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    return next(it for it in blocks if words in it)


def eventually(what: str, condition: Callable[[], object]) -> None:
    """Wait until a condition holds."""
    deadline = time.monotonic() + 300
    while not condition():
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(1)
