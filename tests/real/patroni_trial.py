"""Agents work through a switchover and a silent primary, on three Patroni nodes behind HAProxy.

HAProxy keeps its connections to a failed node. Everything runs in network namespaces that have no
route out, one for each node and one for the rest.
"""

from __future__ import annotations

import contextlib
import json
import os
import secrets
import shutil
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import httpx
import openai
from servers import Machine, is_ready, machine, wait_until

from devart import AgentSDK, Task

HUB, NODES = "10.77.0.1", {f"node{it}": f"10.77.0.1{it}" for it in (1, 2, 3)}
PATH = {"PATH": "/usr/sbin:/usr/bin:/bin"}
# How many tasks are completed before and after each event.
TASKS = 12
# 10 input tokens at $1, and 10 output tokens at $4 per million.
CALL_USD = Decimal("0.00005")


def ip(namespace: str, command: str) -> None:
    """Run an `ip` command in a namespace."""
    subprocess.run(["ip", "-n", namespace, *command.split()], check=True, env=PATH)


@contextlib.contextmanager
def network() -> Iterator[str]:
    """Create the namespaces, joined by a bridge. Yield the hub's name, a prefix of the others."""
    hub = f"devart-{os.getpid()}"
    with contextlib.ExitStack() as stack:
        for name in [hub, *(hub + node for node in NODES)]:
            subprocess.run(["ip", "netns", "add", name], check=True, env=PATH)
            stack.callback(subprocess.run, ["ip", "netns", "delete", name], env=PATH)
            ip(name, "link set lo up")
        ip(hub, "link add hub up type bridge")
        ip(hub, f"address add {HUB}/24 dev hub")
        for node, address in NODES.items():
            ip(hub, f"link add {node} type veth peer name eth0 netns {hub}{node}")
            ip(hub, f"link set {node} master hub up")
            ip(hub + node, f"address add {address}/24 dev eth0")
            ip(hub + node, "link set eth0 up")
        yield hub


class Cluster:
    """etcd, the nodes and HAProxy."""

    def __init__(self, it: Machine, hub: str) -> None:
        self.machine, password = it, secrets.token_hex(16)
        self.url = f"postgres://postgres:{password}@127.0.0.1:5000/postgres"
        etcd = f"http://{HUB}:2379"
        urls = [f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}"]
        it.start("etcd", ["etcd", "--enable-v2", "--data-dir=etcd", *urls], {})
        for node, address in NODES.items():
            home = it.directory(node, "postgres")
            login = {"username": "postgres", "password": password}
            config = {
                "scope": "devart",
                "name": node,
                "etcd": {"host": f"{HUB}:2379"},
                "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
                "bootstrap": {
                    "dcs": {"synchronous_mode": True, "synchronous_mode_strict": True},
                    "initdb": [{"encoding": "UTF8"}, {"locale": "C.UTF-8"}],
                },
                "postgresql": {
                    "listen": f"{address}:5432",
                    "connect_address": f"{address}:5432",
                    "data_dir": str(home / "data"),
                    "bin_dir": str(it.postgres),
                    "pgpass": str(home / "pgpass"),
                    "authentication": {
                        "superuser": login,
                        "replication": {**login, "username": "replicator"},
                    },
                    "basebackup": [{"checkpoint": "fast"}],
                    "pg_hba": [f"host {db} all all scram-sha-256" for db in ("all", "replication")],
                    "parameters": {
                        "unix_socket_directories": str(home),
                        "dynamic_shared_memory_type": "mmap",
                        "shared_preload_libraries": "pg_devart",
                        "devart.database": "postgres",
                    },
                },
            }
            (home / "patroni.yml").write_text(json.dumps(config))
            shutil.chown(home / "patroni.yml", "postgres")
            enter = ["ip", "netns", "exec", hub + node, "setpriv", "--reuid=postgres"]
            patroni = ["--regid=postgres", "--clear-groups", "patroni", home / "patroni.yml"]
            it.start(node, enter + patroni, PATH)
        (it.folder / "haproxy.cfg").write_text(
            "listen primary\n bind 127.0.0.1:5000\n mode tcp\n maxconn 500\n timeout connect 4s\n"
            " timeout client 30m\n timeout server 30m\n option httpchk GET /primary\n"
            + "".join(
                f" server {node} {address}:5432 check port 8008 inter 1s fall 3 rise 1\n"
                for node, address in NODES.items()
            )
        )
        it.start("haproxy", ["haproxy", "-f", "haproxy.cfg"], PATH)

    def holder(self, role: str) -> str | None:
        """Return the node that is `primary` or `synchronous`."""
        for node, address in NODES.items():
            with contextlib.suppress(httpx.TransportError):
                if httpx.get(f"http://{address}:8008/{role}", timeout=1).is_success:
                    return node
        return None

    def sql(self, script: str) -> str:
        """Run SQL through HAProxy."""
        psql = [self.machine.postgres / "psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-d", self.url]
        return self.machine.run(psql, input=script, timeout=60)

    def is_writable(self) -> bool:
        """Return whether HAProxy leads to a primary."""
        with contextlib.suppress(AssertionError):
            return self.sql("select pg_is_in_recovery()") == "f"
        return False


class Provider(BaseHTTPRequestHandler):
    """A model provider that counts the prompts that it bills."""

    billed: list[str] = []  # noqa: RUF012

    def do_POST(self) -> None:
        """Bill a prompt, and respond."""
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.billed.append(request["messages"][0]["content"])
        time.sleep(0.3)
        message = {"role": "assistant", "content": "ok"}
        response = {
            "choices": [{"index": 0, "message": message, "finish_reason": "stop"}],
            "usage": {"prompt_tokens": 10, "completion_tokens": 10},
        }
        body = json.dumps(response).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: Any) -> None:
        """Log nothing."""


class Load:
    """A client and agents that record what was acknowledged, and each effect."""

    def __init__(self) -> None:
        self.stop = threading.Event()
        self.tasks: list[str] = []
        self.effects: list[str] = []

    def create(self, api: str, token: str) -> None:
        """Keep the agents busy. A request is repeated with its key until it is acknowledged."""
        while not self.stop.wait(0.2):
            key = f"task {len(self.tasks)}"
            headers = {"authorization": f"Bearer {token}", "idempotency-key": key}
            if len(self.tasks) - len(self.effects) < TASKS:
                with contextlib.suppress(httpx.HTTPError):
                    sent = httpx.post(f"{api}/api/tasks", json={"title": key}, headers=headers)
                    self.tasks.append(sent.raise_for_status().json()["id"])

    def work(self, api: str, key: str) -> None:
        """Make three model calls for each task, and then an irreversible tool call."""
        sdk = AgentSDK(api_url=api, api_key=key)

        @sdk.tool(effect="once")
        def refund(order: str) -> None:
            self.effects.append(order)

        def handle(task: Task) -> None:
            with openai.OpenAI(**sdk.gateway(task)) as client:
                for turn in range(3):
                    client.chat.completions.create(
                        model="smart", messages=[{"role": "user", "content": f"{task.id} {turn}"}]
                    )
            refund(task.id)

        sdk.run(handle)

    def progress(self, what: str) -> None:
        """Wait until more tasks have had their effect."""
        goal = len(self.effects) + TASKS
        wait_until(what, lambda: len(self.effects) >= goal)


def start_services(it: Machine) -> list[str]:
    """Start two gateways and two APIs. Return the APIs' URLs."""
    provider = ThreadingHTTPServer(("127.0.0.1", 0), Provider)
    threading.Thread(target=provider.serve_forever, daemon=True).start()

    def start(name: str, **more: str) -> str:
        lines = (it.folder / f"etc/{name}.env").read_text().splitlines()
        env = dict(line.split("=", 1) for line in lines if not line.startswith("#"))
        url = it.service(name, f"{name.upper()}_BIND", env | more)
        wait_until(f"the {name} is ready", lambda: is_ready(url))
        return url

    mock = f"http://127.0.0.1:{provider.server_port}"
    gateways = [start("gateway", GATEWAY_PROVIDER_MOCK_URL=mock) for _ in range(2)]
    return [start("api", GATEWAY_URL=gateway) for gateway in gateways]


def check(db: Cluster, load: Load) -> None:
    """Compare the database with the client's, the agents' and the provider's records."""
    assert set(load.tasks) <= set(db.sql("select id from devart.tasks").split())
    assert max(Counter(load.effects).values()) == 1, "an effect ran twice"
    assert max(Counter(Provider.billed).values()) == 1, "a prompt was paid twice"
    assert db.sql("select max(retry_count) from devart.tasks") == "0", "a retry was used"
    ledger = db.sql(
        "select sum(amount_usd) from devart.charges where kind in ('settle', 'overage')"
    )
    assert Decimal(ledger) == CALL_USD * len(Provider.billed), (ledger, len(Provider.billed))
    assert not db.sql("select * from devart_private.audit_budgets()")
    ends = db.sql("select status, attempt, count(*) from devart.tasks group by 1, 2").split()
    print(f"ok: {len(Provider.billed)} model calls; status|attempts|tasks: {ends}")


def main(it: Machine, hub: str) -> None:
    """Run the test."""
    db, load = Cluster(it, hub), Load()
    wait_until("a standby is synchronous", lambda: db.holder("synchronous") and db.is_writable())
    it.devart(db.url, "init")
    prices = "input_price => 1, output_price => 4, budget_usd => 1000, period => 'day'"
    db.sql(f"select devart.add_model('smart', provider => 'mock', {prices})")
    token = it.devart(db.url, "token", "--role", "admin")
    apis = start_services(it)
    threading.Thread(target=load.create, args=(apis[0], token), daemon=True).start()
    for number in range(4):
        key = db.sql(f"select devart.register_agent('agent-{number}') ->> 'api_key'")
        threading.Thread(target=load.work, args=(apis[number % 2], key), daemon=True).start()
    load.progress("tasks are completed")

    first = db.holder("primary")
    assert first
    switch = {"leader": first, "candidate": db.holder("synchronous")}
    httpx.post(f"http://{NODES[first]}:8008/switchover", json=switch, timeout=60).raise_for_status()
    load.progress("tasks are completed after the switchover")
    standbys = "select count(*), sum((sync_state = 'sync')::int) from pg_stat_replication"
    wait_until(
        "both standbys stream again", lambda: db.holder("synchronous") and db.sql(standbys) == "2|1"
    )

    second = db.holder("primary")
    assert second not in (None, first)
    # Off the bridge, its packets are dropped without a reply.
    ip(hub, f"link set {second} nomaster")
    cut = time.monotonic()
    wait_until("a standby is promoted", lambda: db.holder("primary"))
    promoted = time.monotonic()
    wait_until("the APIs are ready again", lambda: all(map(is_ready, apis)))
    listening = "select count(*) from pg_stat_activity where query ilike 'listen%' and usename = "
    wait_until(
        "the APIs listen again",
        lambda: db.is_writable() and int(db.sql(listening + "'authenticator'")) >= len(apis),
    )
    print(f"promoted after {promoted - cut:.0f} s, back {time.monotonic() - promoted:.0f} s later")
    load.progress("tasks are completed after the partition")
    print(f"{TASKS} more tasks had their effect {time.monotonic() - promoted:.0f} s after it")

    load.stop.set()
    unfinished = """select from devart.tasks where status not in ('DONE', 'AWAITING_APPROVAL')
        union all select from devart.holds where status = 'HELD'"""
    wait_until("all has ended", lambda: db.sql(f"select count(*) from ({unfinished}) u") == "0")
    check(db, load)


if __name__ == "__main__":
    if len(sys.argv) > 3:
        with machine() as this:
            main(this, sys.argv[3])
    else:
        with network() as name:
            # Patroni detaches Postgres. The end of a PID namespace ends it too.
            inside = [
                "ip",
                "netns",
                "exec",
                name,
                "unshare",
                "--pid",
                "--kill-child",
                "--mount-proc",
            ]
            # The shell reaps it, or Patroni would wait forever for a stopped server.
            script = [
                "sh",
                "-c",
                '"$@"; exit $?',
                "sh",
                sys.executable,
                "-B",
                "-u",
                *sys.argv,
                name,
            ]
            kept = {key: value for key, value in os.environ.items() if key == "PYTHONPATH"}
            sys.exit(subprocess.call(inside + script, env=PATH | kept))
