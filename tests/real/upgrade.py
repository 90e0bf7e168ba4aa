"""Upgrades a release's database with work in flight, as docs/operations/upgrade.md says.

The work is begun with that release's extension, which is built from its commit, and finished
through today's API and gateway. The last two arguments are the release's version and its commit.
"""

from __future__ import annotations

import gzip
import json
import os
import secrets
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import httpx
from servers import Machine, Postgres, is_ready, machine, wait_until

from devart import AgentSDK

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "devart"
WORKFLOW = {
    "name": "in-flight",
    "templates": [
        {"key": "first", "title_template": "Waits", "required_capabilities": ["old"]},
        {
            "key": "second",
            "title_template": "Follows",
            "required_capabilities": ["old"],
            "depends_on": ["first"],
        },
    ],
}


def build_extension(it: Machine, commit: str) -> Path:
    """Compile pg_devart as it was at a commit. Return a folder that Postgres can load it from."""
    source, target = CACHE / "releases" / commit, CACHE / "releases" / f"{commit}-target"
    source.mkdir(parents=True, exist_ok=True)
    archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=archive, cwd=source, check=True)
    env = {
        "CARGO_TARGET_DIR": str(target),
        "CARGO_PROFILE_DEV_DEBUG": "false",
        "PGRX_PG_CONFIG_PATH": str(it.postgres / "pg_config"),
        "PGRX_HOME": str(CACHE / "pgrx"),
    }
    major = it.run([it.postgres / "pg_config", "--version"]).split()[1].split(".")[0]
    features = ["--no-default-features", f"--features=pg{major}"]
    command = ["cargo", "build", "--quiet", "--locked", *features]
    subprocess.run(command, cwd=source / "pg_devart", env=os.environ | env, check=True)
    libraries = it.directory("libraries", "postgres")
    shutil.copy(target / "debug/libpg_devart.so", libraries / "pg_devart.so")
    return libraries


def begin_work(db: Postgres) -> dict[str, Any]:
    """Leave a waiting workflow, a leased task with a hold, an abandoned task and a queued one."""
    db.sql("select devart.set_setting('lease_seconds', '3600')")
    agent = json.loads(db.sql("select devart.register_agent('old', '{old}')"))
    service = db.sql(
        "insert into devart.service_registry (name, budget_usd) values ('paid', 10) returning id"
    )

    def create(title: str) -> None:
        db.sql(f"select devart.create_task('{title}', required_capabilities => '{{old}}')")

    def claim() -> dict[str, Any]:
        return db.rows(f"select * from devart.claim_next_task('{agent['id']}')")[0]

    workflow = db.sql(f"select id from devart.create_workflow('{json.dumps(WORKFLOW)}')")
    run = db.sql(f"select devart.trigger_workflow('{workflow}')")
    waits = claim()
    db.sql(f"select devart.await_event('{waits['task_id']}', '{waits['lease_token']}', 'go')")
    create("Leased")
    leased = claim()
    lease = f"task_id => '{leased['task_id']}', lease_token => '{leased['lease_token']}'"
    hold = db.sql(
        f"select devart.reserve_charge('{service}', 2, {lease}, ttl => '1 hour') ->> 'hold_id'"
    )
    db.sql("select devart.set_setting('lease_seconds', '5')")
    create("Abandoned")
    claim()
    db.sql("select devart.set_setting('lease_seconds', '3600')")
    create("Queued")
    return {"key": agent["api_key"], "run": run, "leased": leased, "hold": hold}


def upgrade(it: Machine, db: Postgres, api_password: str) -> str:
    """Replace the extension, migrate, and start the services. Return the API's URL."""
    it.devart(db.url, "backup", str(it.folder / "backup"))
    db.restart()
    it.devart(db.url, "migrate", "--database-url", db.url)
    password = secrets.token_hex(16)
    it.devart(db.url, "init", "--no-env-files", DEVART_PASSWORD_GATEWAY=password)
    server = f"127.0.0.1:{db.port}/postgres"
    env = {
        "GATEWAY_DATABASE_URL": f"postgres://devart_gateway:{password}@{server}",
        "GATEWAY_PROVIDER_MOCK_URL": it.mock("mock-provider"),
    }
    gateway = it.service("gateway", "GATEWAY_BIND", env)
    env = {
        "API_DATABASE_URL": f"postgres://authenticator:{api_password}@{server}",
        "SUPABASE_JWT_SECRET": secrets.token_hex(32),
        "GATEWAY_URL": gateway,
    }
    api = it.service("api", "API_BIND", env)
    wait_until("the new services are ready", lambda: is_ready(api) and is_ready(gateway))
    prices = "input_price => 1, output_price => 4"
    db.sql(f"select devart.add_model('smart', provider => 'mock', {prices})")
    return api


def finish_work(db: Postgres, api: str, work: dict[str, Any]) -> None:
    """Continue with the key, the lease token and the hold that the old release gave out."""
    headers = {"x-agent-key": work["key"]}
    leased = work["leased"]
    with httpx.Client(base_url=f"{api}/api", headers=headers, trust_env=False, timeout=60) as http:
        response = http.post(f"/charges/{work['hold']}/settle", json={"amount_usd": "1.25"})
        assert response.is_success, response.text
        done = {"lease_token": leased["lease_token"], "status": "DONE"}
        response = http.put(f"/tasks/{leased['task_id']}/status", json=done)
        assert response.is_success, response.text

    # The upgrade was an outage, so the API gives the abandoned task's agent a new lease period.
    abandoned = "title = 'Abandoned' and lease_expires_at > now() + interval '30 minutes'"
    wait_until(
        "leases are extended", lambda: db.rows(f"select id from devart.tasks where {abandoned}")
    )
    db.sql(f"update devart.tasks set lease_expires_at = now() where {abandoned}")
    db.sql("select devart.emit_event('go')")
    titles: list[str] = []
    with AgentSDK(api, work["key"]) as sdk:

        def work_once() -> bool:
            for task in sdk.claim(wait_seconds=1):
                gateway = sdk.gateway(task)
                httpx.post(
                    gateway["base_url"].removesuffix("/v1") + "/v1/chat/completions",
                    headers={"authorization": f"Bearer {gateway['api_key']}"},
                    json={"model": "smart", "messages": [{"role": "user", "content": "Hi"}]},
                    trust_env=False,
                    timeout=60,
                ).raise_for_status()
                sdk.complete(task)
                titles.append(task.title)
            return len(titles) >= 4

        wait_until("the other tasks are completed", work_once)
    assert sorted(titles) == ["Abandoned", "Follows", "Queued", "Waits"], titles


def main(it: Machine, release: str, commit: str) -> None:
    """Run the test."""
    db = Postgres(it, "postgres", libraries=build_extension(it, commit))
    db.sql(gzip.decompress((ROOT / f"tests/upgrade/{release}.sql.gz").read_bytes()).decode())
    api_password = secrets.token_hex(16)
    db.sql(f"alter role authenticator password '{api_password}'")
    work = begin_work(db)
    version = "select extversion from pg_extension where extname = 'pg_devart'"
    assert db.sql(version) == release
    assert not db.rows("select * from devart_private.audit_budgets()")

    finish_work(db, upgrade(it, db, api_password), work)

    assert db.sql(version) != release
    run = f"select status from devart.workflow_runs where id = '{work['run']}'"
    wait_until("the workflow is completed", lambda: db.sql(run) == "COMPLETED")
    task = work["leased"]["task_id"]
    assert db.sql(f"select status, attempt from devart.tasks where id = '{task}'") == "DONE|1"
    spent = f"select amount_usd from devart.charges where task_id = '{task}' and kind = 'settle'"
    assert db.sql(spent) == "1.250000"
    assert not db.rows("select * from devart_private.audit_budgets()")
    print("ok: the ledger balances")


if __name__ == "__main__":
    with machine() as this:
        main(this, *sys.argv[3:])
