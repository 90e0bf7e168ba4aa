"""Kills the primary under load, promotes its synchronous standby, and checks that nothing is lost.

Two replicas of the API, the gateway and each bridge reach Postgres through one address, as they
would through a Kubernetes Service. Nothing restarts them.
"""

from __future__ import annotations

import contextlib
import json
import socket
import socketserver
import threading
from collections import Counter
from decimal import Decimal
from typing import Any

import httpx
from servers import Machine, Postgres, free_port, is_ready, machine, wait_until

from devart import AgentSDK, DevartError, Task

# How many tasks are completed before the failure, and again after it.
TASKS = 40
WORKFLOW = {
    "name": "chain",
    "templates": [
        {"key": "first", "title_template": "First", "required_capabilities": ["load"]},
        {
            "key": "second",
            "title_template": "Second",
            "required_capabilities": ["load"],
            "depends_on": ["first"],
        },
    ],
}
UNFINISHED = """
    select from devart.tasks where status not in ('DONE', 'FAILED')
    union all select from devart.holds where status = 'HELD'
    union all select from devart_private.outbox
"""


class Switch(socketserver.ThreadingTCPServer):
    """Forwards each new connection to the port in `target`."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target: int) -> None:
        self.port, self.target = free_port(), target
        super().__init__(("127.0.0.1", self.port), socketserver.BaseRequestHandler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request: Any, client_address: object) -> None:
        """Copy bytes in both directions until one side closes."""
        address = ("127.0.0.1", self.target)
        with contextlib.suppress(OSError), socket.create_connection(address) as server:
            threading.Thread(target=_copy, args=(request, server), daemon=True).start()
            _copy(server, request)


def _copy(source: socket.socket, sink: socket.socket) -> None:
    with contextlib.suppress(OSError):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


class Load:
    """Clients and agents that record what the services acknowledged."""

    def __init__(self, token: str, workflow: str) -> None:
        self.http = httpx.Client(trust_env=False, timeout=60)
        self.token, self.workflow = token, workflow
        self.stop_creating, self.stop_working = threading.Event(), threading.Event()
        self.tasks: list[str] = []
        self.runs: list[str] = []
        self.completions: list[tuple[str, str]] = []
        self.calls: dict[str, Decimal] = {}
        self.refusals = 0
        self.completed_by: Counter[str] = Counter()

    def create(self, api: str) -> None:
        """Create tasks and start workflows."""
        task = {"title": "Single", "required_capabilities": ["load"]}
        headers = {"authorization": f"Bearer {self.token}"}
        while not self.stop_creating.wait(0.3):
            for path, body, ids in [
                ("tasks", task, self.tasks),
                (f"workflows/{self.workflow}/trigger", {}, self.runs),
            ]:
                response = self.http.post(f"{api}/api/{path}", json=body, headers=headers)
                if response.is_success:
                    ids.append(response.json()["id"])
                else:
                    assert response.status_code == 503, response.text
                    self.refusals += 1

    def work(self, api: str, key: str) -> None:
        """Claim tasks, call the model for each, and complete them."""
        with AgentSDK(api_url=api, api_key=key) as sdk:
            while not self.stop_working.is_set():
                # The lease of a task that is dropped here expires, and the task is requeued.
                with contextlib.suppress(DevartError, httpx.HTTPError):
                    for task in sdk.claim(wait_seconds=1):
                        self._call_model(sdk, task)
                        result = f"attempt {task.attempt}"
                        sdk.complete(task, result)
                        self.completions.append((task.id, result))
                        self.completed_by[api] += 1

    def _call_model(self, sdk: AgentSDK, task: Task) -> None:
        gateway = sdk.gateway(task)
        # Slow enough that calls are in flight when the primary dies.
        content = f"mock:tokens=10 mock:delay=20 {task.id}"
        response = self.http.post(
            gateway["base_url"].rstrip("/").removesuffix("/v1") + "/v1/chat/completions",
            headers={"authorization": f"Bearer {gateway['api_key']}"},
            json={"model": "smart", "messages": [{"role": "user", "content": content}]},
        )
        assert response.status_code != 500, response.text
        response.raise_for_status()
        cost = Decimal(response.headers.get("x-devart-cost-usd", "0"))
        self.calls.setdefault(response.headers["x-devart-call-id"], cost)


def start_services(it: Machine, broker: str) -> tuple[list[str], list[str]]:
    """Start two replicas of each service from its file. Return the APIs' URLs, and all URLs."""

    def start(name: str, bind: str, **more: str) -> str:
        lines = (it.folder / f"etc/{name}.env").read_text().splitlines()
        env = dict(line.split("=", 1) for line in lines if not line.startswith("#"))
        return it.service(name, bind, env | more)

    provider = {"GATEWAY_PROVIDER_MOCK_URL": it.mock("mock-provider"), "GATEWAY_HOLD_SECONDS": "10"}
    bridges = {
        "rabbitmq": {"RABBITMQ_URL": broker},
        "telegram": {
            "TELEGRAM_API_URL": it.mock("telegram"),
            "TELEGRAM_BOT_TOKEN": "0:stand-in",
            "TELEGRAM_CHAT_ID": "0",
        },
        "github": {"GITHUB_API_URL": it.mock("github"), "GITHUB_BRIDGE_TOKEN": "mock"},
        "openai": {"OPENAI_EMBEDDING_MODEL": "feature-hashing"},
        "sandbox": {},
    }
    apis, others = [], []
    for _ in range(2):
        gateway = start("gateway", "GATEWAY_BIND", **provider)
        realtime, runner = start("realtime", "REALTIME_BIND"), ""
        for name, env in bridges.items():
            runner = start(name, "BRIDGE_BIND", **env)
            others.append(runner)
        urls = {"GATEWAY_URL": gateway, "REALTIME_URL": realtime, "API_SANDBOX_URL": runner}
        apis.append(start("api", "API_BIND", **urls))
        others += [gateway, realtime]
    return apis, apis + others


def check(db: Postgres, load: Load) -> None:
    """Compare the promoted standby with what was acknowledged."""
    tasks = {it["id"]: it for it in db.rows("select id, status, result from devart.tasks")}
    assert not set(load.tasks) - set(tasks), "acknowledged tasks were lost"
    assert {it["status"] for it in tasks.values()} == {"DONE"}
    runs = {it["id"]: it["status"] for it in db.rows("select id, status from devart.workflow_runs")}
    assert all(runs.get(run) == "COMPLETED" for run in load.runs), "acknowledged runs were lost"

    assert len(dict(load.completions)) == len(load.completions), "a task was completed twice"
    assert all(tasks[task]["result"] == result for task, result in load.completions)
    twice = db.rows(
        "select task_id from devart.task_events where to_status = 'DONE'"
        " group by 1 having count(*) > 1"
    )
    assert not twice, twice

    charged = db.rows(
        "select m.id, coalesce(sum(c.amount_usd), 0)::text as usd from devart.model_calls m"
        " left join devart.charges c on c.hold_id = m.id"
        " and c.kind in ('settle', 'overage') group by 1"
    )
    ledger = {it["id"]: Decimal(it["usd"]) for it in charged}
    lost = {call: usd for call, usd in load.calls.items() if ledger.get(call, -1) < usd}
    assert not lost, f"acknowledged charges were lost: {lost}"
    assert sum(load.calls.values()) > 0
    assert not db.rows("select * from devart_private.audit_budgets()")
    print(f"ok: {len(tasks)} tasks, {len(load.runs)} runs and {len(load.calls)} model calls")


def main(it: Machine) -> None:
    """Run the test."""
    broker = it.broker()
    primary = Postgres(it, "primary")
    switch = Switch(primary.port)
    it.devart(primary.url, "init", "--service-database-host", f"127.0.0.1:{switch.port}")
    prices = "input_price => 1, output_price => 4, budget_usd => 1000, period => 'day'"
    primary.sql(f"select devart.add_model('smart', provider => 'mock', {prices})")
    primary.sql("select devart.set_setting('lease_seconds', '15')")
    workflow = primary.sql(f"select id from devart.create_workflow('{json.dumps(WORKFLOW)}')")
    load = Load(it.devart(primary.url, "token", "--role", "admin"), workflow)
    register = "select devart.register_agent('agent-{}', array['load']) ->> 'api_key'"
    keys = [primary.sql(register.format(number)) for number in range(4)]

    standby = Postgres(it, "standby", primary)
    # Not '*': that would also match the replication connection of devart-realtime.
    primary.sql("alter system set synchronous_standby_names = walreceiver; select pg_reload_conf()")
    in_sync = "select from pg_stat_replication where sync_state = 'sync'"
    wait_until("the standby is synchronous", lambda: primary.rows(in_sync))
    apis, services = start_services(it, broker)
    wait_until("every service is ready", lambda: all(map(is_ready, services)))

    crashes: list[object] = []
    threading.excepthook = lambda crash: crashes.append(crash.exc_value)
    creators = [threading.Thread(target=load.create, args=(api,), daemon=True) for api in apis]
    agents = [
        threading.Thread(target=load.work, args=(apis[number % 2], key), daemon=True)
        for number, key in enumerate(keys)
    ]
    for thread in creators + agents:
        thread.start()
    wait_until("tasks are completed", lambda: crashes or len(load.completions) >= TASKS)
    in_flight = "select from devart.holds where status = 'HELD'"
    wait_until("a model call is in flight", lambda: crashes or primary.rows(in_flight))

    it.kill("primary")
    wait_until("clients are refused", lambda: crashes or load.refusals >= 12)
    assert standby.sql("select pg_promote()") == "t"
    switch.target = standby.port
    before, created = load.completed_by.copy(), len(load.runs)

    def has_recovered() -> bool:
        done = load.completed_by - before
        return len(load.runs) > created and all(done[api] >= TASKS / 2 for api in apis)

    wait_until("both replicas complete tasks again", lambda: crashes or has_recovered())
    assert not crashes, crashes
    wait_until("every service is ready again", lambda: all(map(is_ready, services)))
    load.stop_creating.set()
    for thread in creators:
        thread.join()
    wait_until("tasks, holds and messages have ended", lambda: not standby.rows(UNFINISHED))
    load.stop_working.set()
    for thread in agents:
        thread.join()
    assert not crashes, crashes
    exited = [name for name, process in it.processes.items() if process.poll() is not None]
    assert not exited, exited
    check(standby, load)


if __name__ == "__main__":
    with machine() as this:
        main(this)
