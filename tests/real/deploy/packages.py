"""The packages in a clean Debian root: `devart init`, then a crashed agent that pays only once."""

# mypy: allow-untyped-defs, allow-untyped-calls
import os

from containers import POSTGRES, Containers
from guide import block
from support import PROGRAMS, VERSION, Scratch, free_port, is_ready, run, succeeds

VECTOR = "/usr/lib/postgresql/15/lib/vector.so"
AGENT = """
import os
from devart import AgentSDK
from openai import OpenAI

def handle(task):
    messages = [{"role": "user", "content": task.title}]
    reply = OpenAI(**sdk.gateway(task)).chat.completions.create(model="mock", messages=messages)
    if task.attempt == 1:
        os._exit(1)
    return reply.choices[0].message.content

with AgentSDK.from_env() as sdk:
    sdk.start_consuming(handle, max_tasks=1)
"""

with Scratch() as scratch:
    # As on the release workflow's machine, dpkg says that pgvector belongs to a package.
    dpkg = scratch.path / "dpkg"
    (dpkg / "info").mkdir(parents=True)
    (dpkg / "info/postgresql-15-pgvector.list").write_text(f"{VECTOR}\n")
    (dpkg / "status").write_text(
        "Package: postgresql-15-pgvector\nStatus: install ok installed\nVersion: 0.8.0-1\n"
        "Architecture: all\nMaintainer: nobody\nDescription: pgvector\n\n"
        f"{run('dpkg-query', '--status', 'postgresql-15')}\n"
    )
    run("dpkg-query", f"--admindir={dpkg}", "-S", VECTOR)
    dist = scratch.pack(DPKG_ADMINDIR=str(dpkg))
    run("sha256sum", "--check", "SHA256SUMS", cwd=dist)
    containers = Containers(scratch)
    port, api, gateway, provider = (free_port() for _ in range(4))
    url = f"postgresql://postgres:owner-password@127.0.0.1:{port}/devart"
    root = containers.command(
        containers.debian, f"--volume={dist}:/dist", env={"DATABASE_URL": url}
    )
    postgres = containers.command(containers.debian, "--user=postgres", env={"PGHOST": "/tmp"})

    run(*root, "sh", "-c", "apt-get update && apt-get install -y --no-install-recommends systemd")
    run(*root, "sh", "-c", "! command -v cargo && apt-get install -y /dist/*.deb")
    run(*root, "sh", "-c", "! command -v devart-dev")
    run(*root, "sh", "-c", "tar -xf /dist/devart-[0-9]*.tar.gz -C /opt --strip-components=1")
    assert run(*root, "/opt/bin/devart", "--version") == f"devart {VERSION}"

    scratch.start(
        *("postgres", *postgres, f"{POSTGRES}/postgres", "-k/tmp", f"--port={port}"),
        "--config-file=/etc/postgresql/15/main/postgresql.conf",
        *("--shared_preload_libraries=pg_devart", "--devart.database=devart", "--ssl=off"),
    )
    scratch.wait("postgres", lambda: succeeds(*postgres, "pg_isready", f"--port={port}"))
    run(*postgres, "psql", f"-p{port}", "-c", "alter role postgres password 'owner-password'")
    run(*postgres, "createdb", f"-p{port}", "-EUTF8", "-lC.UTF-8", "-Ttemplate0", "devart")
    run(*root, "devart", "init", f"--gateway-url=http://127.0.0.1:{gateway}")

    # The runner's settings, without the lines that install bubblewrap and start the unit.
    run(*root, "sh", "-ec", "\n".join(block("runners.md", "systemctl").splitlines()[1:-1]))
    run(*root, "id", "devart-runner")
    assert not run(*root, "sh", "-c", "systemd-analyze verify devart-runner.service 2>&1")

    # Each unit names a program and a required environment file that exist.
    units = "/usr/lib/systemd/system/devart-*.service"
    run(*root, "sh", "-c", f"sed -n 's|^EnvironmentFile=/|/|p' {units} | xargs ls")
    run(*root, "sh", "-c", f"sed -n 's/^ExecStart=//p' {units} | cut -d' ' -f1 | xargs which")
    run(*root, "grep", "-rx", "Delegate=yes", "/usr/lib/systemd/system/devart-sandbox.service.d")

    tools = """echo '{"mcpServers": {}}' >/etc/devart/mcp.json
        echo GATEWAY_MCP_CONFIG=/etc/devart/mcp.json >>/etc/devart/gateway.env"""
    run(*root, "sh", "-c", tools)

    mock = [PROGRAMS / "devart", "stand-in", "mock-provider"]
    scratch.start("provider", *mock, f"--port={provider}")
    for name, bind in {"api": api, "gateway": gateway}.items():
        script = (
            f"set -a; . /etc/devart/{name}.env; {name.upper()}_BIND=127.0.0.1:{bind};"
            f" GATEWAY_PROVIDER_MOCK_URL=http://127.0.0.1:{provider};"
            f" exec setpriv --reuid=nobody --regid=nogroup --clear-groups devart-{name}"
        )
        scratch.start(name, *root, "sh", "-c", script)
        scratch.wait(name, lambda bind=bind: is_ready(f"http://127.0.0.1:{bind}"))

    def sql(statement):
        """Run a statement as the owner and return its rows."""
        return run(*root, "psql", url, "-XAtc", statement)

    prices = ["--input-price=1", "--output-price=4", "--budget=5/day"]
    script = f'set -a; . /etc/devart/api.env; API_URL=http://127.0.0.1:{api}; exec devart "$@"'
    devart = [*root, "sh", "-c", script, "sh"]
    run(*devart, "model", "add", "mock", "--provider=mock", *prices)
    key = run(*devart, "agent", "register", "first", "--capability=chat")
    sql("select devart.create_task('Hello', required_capabilities => '{chat}')")

    python = scratch.venv("agent", f"{next(dist.glob('*.whl'))}[openai]")
    env = {**os.environ, "DEVART_API_URL": f"http://127.0.0.1:{api}", "DEVART_API_KEY": key}
    run(python, "-c", AGENT, env=env, check=False, timeout=600)
    run(python, "-c", AGENT, env=env, timeout=600)

    assert "mock reply" in sql("select result from devart.tasks")
    calls = sql("select attempt, replayed, cost_usd > 0 from devart.model_calls order by attempt")
    assert calls.split() == ["1|f|t", "2|t|f"], calls
    assert sql("select count(*) from devart_private.audit_budgets()") == "0"

    # Removal keeps the settings. A purge keeps only the user's own files and the database.
    wants = "/etc/systemd/system/multi-user.target.wants"
    run(*root, "sh", "-c", f"mkdir -p {wants} && ln -s {units} {wants}")
    run(*root, "apt-get", "remove", "-y", "devart")
    assert "api.env" in run(*root, "ls", "/etc/devart")
    run(*root, "apt-get", "purge", "-y", "devart")
    assert run(*root, "ls", "-A", "/etc/devart") == "mcp.json"
    assert "devart" not in run(*root, "ls", wants)
    assert sql("select count(*) from devart.tasks") == "1"
