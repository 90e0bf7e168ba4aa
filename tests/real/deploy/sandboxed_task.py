"""A command for a deployed runner, which reports what it sees and reaches from its sandbox."""

import re

SCRIPT = """
uname -n
git init -q . && git commit -q --allow-empty -m test && echo committed
curl -fsS -o /dev/null "$DEVART_API_URL/readyz" && echo api
curl -fsS -o /dev/null "$DEVART_GATEWAY_URL/readyz" && echo gateway
echo "${DEVART_API_KEY:-no-key}"
pwd | cut -d/ -f1-3
"""
# Each task's description is its script.
ARGUMENTS = ["--", "bash"]
CREATE = f"""select devart.create_task('# A script', description => $script${SCRIPT}$script$,
    required_capabilities => '{{coding}}')"""
ENDED = """select concat_ws(' ', status, result #>> '{}') from devart.tasks
    where title = '# A script' and status in ('DONE', 'FAILED')"""


def assert_sandboxed(ended: str) -> None:
    """Check the row of ENDED."""
    expected = ["DONE", "sandbox", "committed", "api", "gateway", "no-key", "/var/tmp"]
    assert ended.split() == expected, ended


def assert_unprivileged(status: str) -> None:
    """Check /proc/1/status of the runner's container."""
    for line in (r"Uid:(\t10001){4}", r"CapPrm:\t0+", r"CapInh:\t0+", r"NoNewPrivs:\t1"):
        assert re.search(f"(?m)^{line}$", status), status
