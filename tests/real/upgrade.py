"""Upgrades a 0.3.0 database with work in flight, as docs/operations/upgrade.md says.

The work is begun through 0.3.0's SQL functions, and finished through today's API and gateway.
The native functions of both versions come from today's library.
"""

from __future__ import annotations

import gzip
import json
import secrets
from pathlib import Path
from typing import Any

import httpx
from servers import Machine, Postgres, is_ready, machine, wait_until

from devart import AgentSDK

DUMP = Path(__file__).parent.parent / "upgrade/0.3.0.sql.gz"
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
# The rows that 0.3.0's reserve_charge wrote. Today's library cannot reserve in that schema.
HOLD = """
    with service as (
        update devart.service_registry set held_usd = 2 where id = '{service}' returning *
    ), hold as (
        insert into devart.holds
            (service_id, window_id, amount_usd, task_id, agent_id, attempt, dispatched, expires_at)
        select id, window_id, 2, '{task}', '{agent}', 1, true, now() + interval '1 hour'
        from service returning *
    )
    insert into devart.charges
        (id, hold_id, service_id, window_id, task_id, agent_id, attempt, amount_usd, kind)
    select id, id, service_id, window_id, task_id, agent_id, attempt, amount_usd, 'hold'
    from hold returning id
"""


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
    hold = db.sql(HOLD.format(service=service, task=leased["task_id"], agent=agent["id"]))
    db.sql("select devart.set_setting('lease_seconds', '5')")
    create("Abandoned")
    claim()
    db.sql("select devart.set_setting('lease_seconds', '3600')")
    create("Queued")
    return {"key": agent["api_key"], "run": run, "leased": leased, "hold": hold}


def upgrade(it: Machine, db: Postgres, api_password: str) -> str:
    """Migrate, add the gateway, and start the services. Return the API's URL."""
    it.devart(db.url, "backup", str(it.folder / "backup"))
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
    """Continue with the key, the lease token and the hold that 0.3.0 gave out."""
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


def main(it: Machine) -> None:
    """Run the test."""
    db = Postgres(it, "postgres")
    db.sql(gzip.decompress(DUMP.read_bytes()).decode())
    api_password = secrets.token_hex(16)
    db.sql(f"alter role authenticator password '{api_password}'")
    work = begin_work(db)
    version = "select extversion from pg_extension where extname = 'pg_devart'"
    assert db.sql(version) == "0.3.0"
    assert not db.rows("select * from devart_private.audit_budgets()")

    finish_work(db, upgrade(it, db, api_password), work)

    assert db.sql(version) != "0.3.0"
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
        main(this)
