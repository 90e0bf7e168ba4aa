"""The template installs and passes its tests by the commands of its README."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

_ROOT = Path(__file__).parents[3]


def test_the_readme_installs_the_template(tmp_path: Path) -> None:
    readme = (_ROOT / "agents/template/README.md").read_text()
    blocks = re.findall(r"```sh\n(.*?)```", readme, re.DOTALL)
    [install] = [block for block in blocks if "pip install" in block]
    assert "pytest\n" in blocks
    environment = {**os.environ, "DEVART_ROOT": str(_ROOT)}
    # The template's own suite covers the server.
    environment.pop("DEVART_TOKEN", None)
    done = subprocess.run(
        ["bash", "-ec", f"{install}pytest"],
        cwd=tmp_path, env=environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
