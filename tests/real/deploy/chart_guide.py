"""Installs the chart as docs/operations/helm.md says, on the cluster DEVART_TEST_KUBECONFIG.

The nodes get the images `services`, `runner` and `postgres` from DEVART_TEST_REGISTRY, and
sandboxes use DEVART_TEST_SANDBOX_IMAGES. DEVART_TEST_VALUES names a file of further values. The
test creates and deletes devart's namespaces, and refuses a cluster that has them.
"""

# mypy: allow-untyped-calls
import base64
import json
import os
import socket
import subprocess
import sys
import uuid
from typing import Any

import httpx
import sandboxed_task
from complete_task import complete_task
from git_remote import Remote
from guide import block, eventually
from support import DEPLOY, ROOT, VERSION, Scratch, free_port, is_ready, run

from devart import AgentSDK, Unavailable

ENV = {**os.environ, "KUBECONFIG": os.environ["DEVART_TEST_KUBECONFIG"]}
REGISTRY = os.environ["DEVART_TEST_REGISTRY"]
POSTGRES = f"{REGISTRY}/postgres:{VERSION}-pg{os.environ.get('PG_MAJOR', '17')}"
# With GNU's tools, and with BusyBox.
DEFAULT_IMAGES = "docker.io/library/debian:bookworm-slim docker.io/library/busybox:1.37"
IMAGES = os.environ.get("DEVART_TEST_SANDBOX_IMAGES", DEFAULT_IMAGES).split()
DATABASE = "devart-test-database"
RUNNERS = "devart-runners"
NAMESPACES = ("devart", "devart-sandboxes", RUNNERS, DATABASE)
PORT = free_port()
API = f"http://127.0.0.1:{PORT}"


def kubectl(*arguments: object, **options: Any) -> str:
    """Run kubectl."""
    return str(run("kubectl", *arguments, env=ENV, **options))


def follow(words: str, timeout: str = "15m", **options: Any) -> str:
    """Run a block of the guide."""
    script = block("helm.md", words).replace("--timeout 15m", f"--timeout {timeout}")
    script = script.replace("values.yaml", f"{scratch.path}/values.json")
    if extra := os.environ.get("DEVART_TEST_VALUES"):
        script = script.replace("values.json", f"values.json -f {os.path.abspath(extra)}")
    print(script, flush=True)
    return str(run("sh", "-ec", script, cwd=ROOT, env=ENV, **options))


def sql(script: str) -> str:
    """Run SQL as the superuser."""
    psql = ["psql", "-XAtq", "-vON_ERROR_STOP=1", "-Upostgres", "devart", "-c", script]
    return kubectl("-n", DATABASE, "exec", "postgres", "--", *psql)


def own_address() -> str:
    """Return this machine's address on the network of the nodes. Nothing is sent."""
    internal = "-ojsonpath={.items[0].status.addresses[?(@.type=='InternalIP')].address}"
    with socket.socket(type=socket.SOCK_DGRAM) as route:
        route.connect((kubectl("get", "nodes", internal).split()[0], 1))
        return str(route.getsockname()[0])


def admin_password() -> str:
    """Return the password that the chart has generated."""
    stored = "-ojsonpath={.data.ADMIN_PASSWORD}"
    encoded = kubectl("-ndevart", "get", "secret", "devart-secrets", stored)
    return base64.b64decode(encoded).decode()


def cli(arguments: str, **options: Any) -> str:
    """Run devart in the git bridge's pod, the only one of its kind, where a login lasts."""
    command = ["env", "HOME=/tmp", "devart", *arguments.split()]
    options = {"input": "", **options}
    return kubectl("-ndevart", "exec", "-i", "deploy/devart-git", "--", *command, **options)


def write_values(*, sandboxes: bool, runner: bool = False) -> None:
    """Write the values for a database of one's own."""
    values = {
        "image": {"repository": f"{REGISTRY}/services"},
        "database": {
            "url": f"postgresql://postgres.{DATABASE}.svc:5432/devart",
            "existingSecret": "devart-superuser",
        },
        "services": {
            "gateway": {"existingSecret": "provider-keys"},
            "kubernetes": {"enabled": sandboxes},
            "git": {"enabled": runner, "env": remote.settings},
        },
        "gitSecret": "git",
        "runner": {
            "enabled": runner,
            "namespace": RUNNERS,
            "image": f"{REGISTRY}/runner:{VERSION}",
            "existingSecret": "coder",
            "args": sandboxed_task.ARGUMENTS,
        },
    }
    (scratch.path / "values.json").write_text(json.dumps(values))


def install() -> None:
    """Start a database, and install the chart under the restricted Pod Security standard."""
    password = uuid.uuid4().hex
    kubectl("create", "namespace", DATABASE)
    eventually("pods can be created", lambda: kubectl("-n", DATABASE, "get", "sa", "-oname"))
    # Without a request, the services that wait for the migration would take its CPU time.
    cpu = {"op": "add", "path": "/spec/containers/0/resources", "value": {"requests": {"cpu": 0.5}}}
    kubectl(
        *("-n", DATABASE, "run", "postgres", f"--image={POSTGRES}", "--port=5432"),
        *("--override-type=json", f"--overrides={json.dumps([cpu])}"),
        *(f"--env=POSTGRES_PASSWORD={password}", "--", "postgres", "-c", "max_connections=200"),
    )
    kubectl("-n", DATABASE, "expose", "pod", "postgres")
    follow("kubectl create namespace")
    kubectl("label", "namespace", "devart", "pod-security.kubernetes.io/enforce=restricted")
    login = ["--from-literal=username=postgres", f"--from-literal=password={password}"]
    kubectl("-ndevart", "create", "secret", "generic", "devart-superuser", *login)
    write_values(sandboxes=False)
    follow("helm install")


def run_tasks_in_the_runner() -> None:
    """Follow runners.md with the base image, and git-bridge.md. The next upgrade removes both."""
    files = [f"--from-literal={name}={text}" for name, text in remote.files().items()]
    kubectl("-ndevart", "create", "secret", "generic", "git", *files)
    key = sql("select devart.register_agent('coder', '{coding}') ->> 'api_key'")
    run("sh", "-ec", block("runners.md", "kubectl create").replace("dva_...", key), env=ENV)
    write_values(sandboxes=False, runner=True)
    follow("helm upgrade")
    sql(sandboxed_task.CREATE)
    eventually("the runner's task has ended", lambda: sql(sandboxed_task.ENDED))
    sandboxed_task.assert_sandboxed(sql(sandboxed_task.ENDED))
    status = kubectl("-n", RUNNERS, "exec", "deploy/devart-runner", "--", "cat", "/proc/1/status")
    sandboxed_task.assert_unprivileged(status)
    login = "login http://devart-api:8080 --email admin@devart.local --password-stdin"
    cli(login, input=admin_password())
    cli("settings set self_approval true")
    remote.publish_a_change(cli)


def enable_sandboxes() -> str:
    """Upgrade with the sandbox runner, and return an agent's key."""
    kubectl("apply", "-k", DEPLOY / "kubernetes")
    write_values(sandboxes=True)
    follow("helm upgrade")

    def api_pods() -> list[str]:
        api = "-lapp.kubernetes.io/component=api"
        pods = json.loads(kubectl("-ndevart", "get", "pods", api, "-ojson"))["items"]
        return [it["metadata"]["name"] for it in pods if "deletionTimestamp" not in it["metadata"]]

    # A Service could forward to a pod of the previous revision that is still terminating.
    forward = ["kubectl", "-ndevart", "port-forward", api_pods()[0], f"{PORT}:8080"]
    forwarding = scratch.enter_context(
        subprocess.Popen(forward, env=ENV, stdout=subprocess.DEVNULL)
    )
    scratch.callback(forwarding.kill)
    eventually("the API is reachable", lambda: is_ready(API))
    admin = complete_task(API, "admin@devart.local", admin_password())
    can_run = "select from devart_private.sandbox_runners where trouble is null"
    eventually("sandboxes can run", lambda: sql(f"select exists ({can_run})") == "t")
    response = httpx.post(
        f"{API}/api/agents/register",
        json={"name": "tester"},
        headers={"authorization": f"Bearer {admin}"},
        trust_env=False,
        timeout=60,
    )
    return str(response.raise_for_status().json()["api_key"])


def check_sandboxes(key: str) -> None:
    """Run the tests of a local sandbox in pods, and check that nothing of them remains."""
    env = {**os.environ, "DEVART_API_URL": API, "DEVART_API_KEY": key}
    for image in IMAGES:
        print(f"A sandbox of {image}", flush=True)
        run(sys.executable, "-B", ROOT / "tests/sandboxes/contract.py", image, env=env)
    left = ["-ndevart-sandboxes", "get", "pods,pvc", "-ldevart/sandbox", "-oname"]
    eventually("the sandboxes are deleted", lambda: not kubectl(*left))


def check_a_pod_that_cannot_be_created(key: str) -> None:
    """Check that the agent learns that the node lacks a runtime."""
    runtime = {"apiVersion": "node.k8s.io/v1", "kind": "RuntimeClass", "handler": "not-installed"}
    name = f"devart-test-{uuid.uuid4().hex[:8]}"
    kubectl("create", "-f-", input=json.dumps({**runtime, "metadata": {"name": name}}))
    scratch.callback(kubectl, "delete", "runtimeclass", name)
    with AgentSDK(API, key) as sdk:

        def names_the_runtime() -> bool:
            try:
                with sdk.sandbox(IMAGES[0], cpu=0.1, runtime_class=name, start_timeout=30):
                    raise AssertionError("it started")
            except Unavailable as error:
                print(error, flush=True)
                return "its node cannot create it" in str(error) and "not-installed" in str(error)

        eventually("the reason is reported", names_the_runtime)


def check_a_failing_migration() -> None:
    """Check that the upgrade fails, although every Deployment is ready."""
    sql("update devart_private.migrations set sha256 = 'other' where name = '0001_roles.sql'")
    refusal = follow("helm upgrade", timeout="45s", check=False)
    assert "UPGRADE FAILED" in refusal, refusal
    assert is_ready(API)
    eventually("the log has the cause", lambda: "0001_roles.sql was changed" in follow(" logs "))


existing = kubectl("get", "namespace", *NAMESPACES, "--ignore-not-found", "-oname")
assert not existing, f"this cluster is in use: {existing}"
with Scratch() as scratch:
    scratch.callback(kubectl, "delete", "namespace", *NAMESPACES, "--ignore-not-found")
    scratch.callback(kubectl, "delete", "-k", DEPLOY / "kubernetes", "--ignore-not-found")
    remote = Remote(scratch, own_address())
    try:
        install()
        run_tasks_in_the_runner()
        agent_key = enable_sandboxes()
        check_sandboxes(agent_key)
        check_a_pod_that_cannot_be_created(agent_key)
        check_a_failing_migration()
    except BaseException:
        print(kubectl("get", "pods,events", "--all-namespaces"), file=sys.stderr)
        raise
