"""Follows docs/operations/compose.md on the Docker engine DEVART_TEST_DOCKER_HOST.

The engine must run on this machine. With DEVART_TEST_REGISTRY the images are pulled, and otherwise
built. PG_MAJOR and DIST_PROFILE go into .env. The project has its own name, ports and volumes.
"""

# mypy: allow-untyped-calls
import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import httpx
import sandboxed_task
from complete_task import complete_task
from git_remote import Remote
from guide import block, eventually
from support import ROOT, VERSION, Scratch, free_port, run

from devart import AgentSDK, Task

ENV = {
    "PATH": os.environ["PATH"],
    "HOME": os.environ["HOME"],
    "DOCKER_HOST": os.environ["DEVART_TEST_DOCKER_HOST"],
}
PORTS = {f"{name}_PORT": free_port() for name in ("API", "GATEWAY", "RABBITMQ", "GRAFANA")}
API = f"http://127.0.0.1:{PORTS['API_PORT']}"
OLD_DATABASE = ROOT / "tests" / "upgrade/0.6.0.sql.gz"
# A task in that database.
WAITING = "select status from devart.tasks where title = 'Refund order 43'"
model_calls: list[str] = []
emails: list[str] = []


class Provider(BaseHTTPRequestHandler):
    """A mock of OpenAI's chat completions."""

    def do_POST(self) -> None:
        """Answer a call."""
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        model_calls.append(request["messages"][0]["content"])
        message = {"role": "assistant", "content": f"About {model_calls[-1]}"}
        answer = {
            "model": request["model"],
            "choices": [{"index": 0, "message": message, "finish_reason": "stop"}],
            "usage": {"prompt_tokens": 1000, "completion_tokens": 100},
        }
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())


def sh(script: str, **options: Any) -> str:
    """Run commands in the project's folder."""
    print(f"$ {script.strip()}", flush=True)
    options = {"cwd": project, "input": "", **options}
    return str(run("sh", "-ec", script, env=ENV, **options))


def cli(arguments: str, **options: Any) -> str:
    """Run devart."""
    return sh(f"docker compose --progress quiet run --rm cli {arguments}", **options)


def own_address() -> str:
    """Return this machine's address on Docker's default network."""
    return sh("docker network inspect bridge --format '{{(index .IPAM.Config 0).Gateway}}'")


def sql(script: str) -> str:
    """Run SQL as the superuser."""
    psql = "psql -XAtq -v ON_ERROR_STOP=1 -U postgres devart"
    return sh(f"docker compose exec -T postgres {psql}", input=script)


def secret(name: str) -> str:
    """Return a value of .env."""
    lines: list[str] = (project / ".env").read_text().splitlines()
    return dict(it.split("=", 1) for it in lines)[name]


def assert_all_services_work() -> None:
    """Every container is healthy or has exited with 0."""

    def is_settled() -> bool:
        listed = sh("docker compose ps --all --format json").splitlines()
        containers = [json.loads(it) for it in listed]
        assert {"init", "postgrest-keys", "api"} <= {it["Service"] for it in containers}
        failed = [it["Service"] for it in containers if it["State"] == "exited" and it["ExitCode"]]
        assert not failed, failed
        return all(
            it["State"] == "exited"
            or (it["State"] == "running" and it["Health"] in {"", "healthy"})
            for it in containers
        )

    eventually("all services are healthy", is_settled)


def attempt(key: str) -> None:
    """Work on one task: a model call, and an email that needs approval."""
    with AgentSDK(API, key) as sdk:

        @sdk.tool(approval=True)
        def send_email(text: str) -> str:
            emails.append(text)
            return "sent"

        def handle(task: Task[Any]) -> str:
            gateway = sdk.gateway(task)
            response = httpx.post(
                gateway["base_url"].removesuffix("/v1") + "/v1/chat/completions",
                headers={"authorization": f"Bearer {gateway['api_key']}"},
                json={
                    "model": "gpt-6.1-terra",
                    "messages": [{"role": "user", "content": task.title}],
                },
                trust_env=False,
                timeout=60,
            )
            return send_email(
                response.raise_for_status().json()["choices"][0]["message"]["content"]
            )

        sdk.start_consuming(handle, max_tasks=1)


def status(task: str) -> str:
    """Return a task's status."""
    return sql(f"select status from devart.tasks where id = '{task}'")


def start(clone: Path) -> str:
    """Run the first blocks of the guide, and return the agent's key."""
    assert "ADMIN_PASSWORD=" in sh(block("compose.md", "generate-secrets"), cwd=clone)
    assert_all_services_work()
    complete_task(API, "admin@devart.local", secret("ADMIN_PASSWORD"))
    host = own_address()
    provider = scratch.enter_context(ThreadingHTTPServer((host, 0), Provider))
    threading.Thread(target=provider.serve_forever, daemon=True).start()
    sh(f"echo OPENAI_BASE_URL=http://{host}:{provider.server_port}/v1 >>gateway.env")
    commands = block("compose.md", "model add").replace("sk-...", f"sk-{uuid.uuid4().hex}")
    key = str(re.findall(r"dva_\S+", sh(commands))[0])
    # The only admin creates the agents and the tasks.
    cli("settings set self_approval true")
    return key


def run_tasks_in_the_runner() -> None:
    """Follow runners.md with the base image and git-bridge.md, and remove both services again."""
    before = (project / ".env").read_text()
    remote = Remote(scratch, own_address())
    (project / "git.env").write_text("".join(f"{k}={v}\n" for k, v in remote.settings.items()))
    for name, text in remote.files().items():
        (project / "git" / name).write_text(text)
    script = re.sub("RUNNER_IMAGE=.*\n", "", block("runners.md", "COMPOSE_PROFILES"))
    script = script.replace("COMPOSE_PROFILES=", "COMPOSE_PROFILES=git,")
    sh(re.sub("--preset .*", " ".join(sandboxed_task.ARGUMENTS), script))
    sql(sandboxed_task.CREATE)
    eventually("the runner's task has ended", lambda: sql(sandboxed_task.ENDED))
    sandboxed_task.assert_sandboxed(sql(sandboxed_task.ENDED))
    sandboxed_task.assert_unprivileged(sh("docker compose exec -T runner cat /proc/1/status"))
    sh("docker compose exec -T runner sh -c 'mkdir -p ~/.cache/devart/homes'")
    remote.publish_a_change(cli, vote="--as admin@devart.local")
    sh("docker compose down --volumes runner git")
    (project / ".env").write_text(before)


def approve_across_a_restart(key: str) -> None:
    """Check that a task that waits for approval survives a restart, and pays for one call."""
    task = cli("task create first --capability chat")
    attempt(key)
    assert (status(task), emails) == ("AWAITING_APPROVAL", [])
    sh("docker compose restart")
    assert_all_services_work()
    cli(f"approve --task {task} --as admin@devart.local")
    attempt(key)
    assert (status(task), model_calls, emails) == ("DONE", ["first"], ["About first"])


def rotate_the_superusers_password() -> None:
    """Check that the new password works, and the old one does not."""
    old = secret("POSTGRES_PASSWORD")
    sh(block("compose.md", "POSTGRES_PASSWORD"))
    assert secret("POSTGRES_PASSWORD") != old
    assert_all_services_work()
    assert "first" in cli("task list")
    with_old = f"-e DATABASE_URL=postgresql://postgres:{old}@postgres/devart"
    refusal = sh(f"docker compose run --rm {with_old} cli task list", check=False)
    assert "password authentication failed" in refusal, refusal


def back_up_and_restore(key: str) -> None:
    """Check that an email that was sent after the backup is not sent again after the restore."""
    task = cli("task create second --capability chat")
    attempt(key)
    cli(f"approve --task {task} --as admin@devart.local")
    sh(block("backup.md", "./backup"))
    [backup] = (project / "backups").iterdir()
    assert not [it for it in (backup, *backup.iterdir()) if it.stat().st_mode & 0o077]
    sh("./backup ../../../elsewhere")
    assert "already exists" in sh(f"./backup {backup}", check=False)
    assert sh("git status --porcelain") == ""
    attempt(key)
    sent = ["About first", "About second"]
    assert (status(task), emails) == ("DONE", sent)

    assert "add --replace" in sh(f"./restore {backup}", check=False)
    assert status(task) == "DONE"
    sh(block("backup.md", "./restore").replace("backups/NAME", str(backup)))
    assert_all_services_work()
    assert "1 pause(s)" in cli("recovery status")

    # As on a new machine.
    sh("docker compose down --volumes")
    sh("./backup backups/failed", check=False)
    assert not (project / "backups/failed").exists()
    assert "1 pause(s)" in sh(f"./restore {backup}")
    assert_all_services_work()
    cli("recovery resume")
    attempt(key)
    assert (status(task), emails) == ("AWAITING_APPROVAL", sent)
    assert model_calls == ["first", "second"]
    complete_task(API, "admin@devart.local", secret("ADMIN_PASSWORD"))


def upgrade_from_0_6(clone: Path) -> None:
    """Migrate the database of 0.6.0, and restore a backup that was taken as its guide said."""
    sh("docker compose down --volumes && docker compose up --no-build --wait postgres")
    script = gzip.decompress((OLD_DATABASE).read_bytes()).decode()
    # The rows were dumped on PostgreSQL 15. From 17 on, a partition inherits the identity column.
    partition = r"(?m)^(INSERT INTO devart_private\.task_events_.*?) VALUES"
    sql(re.sub(partition, r"\1 OVERRIDING SYSTEM VALUE VALUES", script))
    # The request and its task's wait must not expire as the dump grows older.
    sql("""set session_replication_role = replica;
        update devart.task_waits set expires_at = now() + '25 hours' where kind = 'approval';
        update devart.approvals set expires_at = now() + '1 day' where status = 'PENDING'""")
    version = "select extversion from pg_extension where extname = 'pg_devart'"
    assert sql(version) == "0.6.0"
    sh("docker compose exec -T postgres pg_dump -U postgres -Fc devart >devart.dump")

    def assert_upgraded() -> None:
        assert_all_services_work()
        assert (sql(version), sql(WAITING)) == (VERSION, "AWAITING_APPROVAL")
        assert sql("select count(*) from devart_private.audit_budgets()") == "0"
        password = uuid.uuid4().hex
        add = (
            "docker compose run --rm -T cli user add new@example.org --role admin --password-stdin"
        )
        sh(add, input=password)
        complete_task(API, "new@example.org", password)

    sh(block("compose.md", "generate-secrets"), cwd=clone)
    assert_upgraded()
    sh("docker compose down --volumes")
    assert "pause(s)" in sh("./restore devart.dump")
    assert_upgraded()


def copy_clone() -> Path:
    """Copy the files of the repository, without anyone's secrets, into a new one."""
    clone: Path = scratch.path / "clone"
    for name in run("git", "ls-files", "-co", "--exclude-standard", cwd=ROOT).splitlines():
        (clone / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, clone / name, follow_symlinks=False)
    commit = "git -c user.name=test -c user.email=test@example.org commit -qm test"
    sh(f"git init -q && git add . && {commit}", cwd=clone)
    return clone


with Scratch() as scratch:
    project = scratch.path / "clone/services/deploy/compose"
    copy = copy_clone()
    settings = {
        "COMPOSE_PROJECT_NAME": f"devart-test-{uuid.uuid4().hex[:8]}",
        "DEVART_REGISTRY": os.environ.get("DEVART_TEST_REGISTRY"),
        **{name: os.environ.get(name) for name in ("PG_MAJOR", "DIST_PROFILE")},
        **PORTS,
    }
    (project / ".env").write_text("".join(f"{k}={v}\n" for k, v in settings.items() if v))
    scratch.callback(sh, "docker compose down --volumes --remove-orphans")
    try:
        agent_key = start(copy)
        run_tasks_in_the_runner()
        approve_across_a_restart(agent_key)
        rotate_the_superusers_password()
        back_up_and_restore(agent_key)
        upgrade_from_0_6(copy)
    except BaseException:
        logs = ["docker", "compose", "logs", "--tail=15"]
        subprocess.run(logs, cwd=project, env=ENV, stdout=sys.stderr, check=False)
        raise
