"""The chart in a real API server under Pod Security "restricted".

There are no nodes, so the test runs the pods' commands itself, with the pods' variables.
"""

# mypy: allow-untyped-defs, allow-untyped-calls
import base64
import json
import os
import re

import cluster
from complete_task import complete_task
from support import DEPLOY, PROGRAMS, VERSION, Scratch, free_port, is_ready, run, succeeds, tool

CHART = DEPLOY / "helm/devart"
MANIFESTS = DEPLOY / "kubernetes"
IMAGE = "--set=image.repository=registry.example.org/devart"
OPTIONAL = ("rabbitmq", "github", "git", "telegram", "kubernetes")
TOOLS = {"search": {"url": "http://search/mcp", "headers": {"Authorization": "Bearer ${KEY}"}}}
EVERYTHING = [
    f"--set-json=mcpServers={json.dumps(TOOLS)}",
    "--set=database.cloudnativepg.enabled=true,database.cloudnativepg.extensionImage=extension:1",
    "--set=ingress.enabled=true,ingress.host=a.example.org,ingress.gatewayHost=b.example.org",
    "--set=ingress.tlsSecret=tls,agentScalers.reviewer.capabilities={review,rust}",
    '--set-json=networkPolicy.clients=[{"podSelector":{}}],defaults.env={"OUTBOX_POLL_MS":2000000}',
    "--set=proxy.existingSecret=proxy,proxy.noProxy={corp.test},caBundle.configMap=ca",
    *(f"--set=services.{name}.enabled=true" for name in OPTIONAL),
]
RUNNER = "runner.enabled=true,runner.image=runner:1,runner.existingSecret=key,runner.args={--,cat}"
OWNER_PASSWORD = "with/odd:characters@#%"


def check_values():
    """Good values pass the linter, and bad ones are refused with their name."""
    helm = tool("helm")
    assert f"appVersion: {VERSION}" in run(helm, "show", "chart", CHART)
    run(helm, "lint", "--strict", CHART, IMAGE, *EVERYTHING)
    for values, error in {
        "publicUrl=": "set either database.url or",
        "database.url=postgresql://db/devart": "set database.existingSecret",
        "database.url=postgresql://me:secret@db/devart": "/database/url",
        "services.api.replica=3": "replica",
        "database.cloudnativepg.instances=1": "instances",
    }.items():
        assert error in run(helm, "template", CHART, IMAGE, f"--set={values}", check=False), values
    ingress = (helm, "template", CHART, IMAGE, *EVERYTHING)
    assert "https://a.example.org" in run(*ingress)
    assert "ingress.tls=false" in run(*ingress, "--set=ingress.tlsSecret=", check=False)
    assert "http://a.example.org" in run(*ingress, "--set=ingress.tlsSecret=,ingress.tls=false")


def check_forwarded_addresses() -> None:
    """Check that X-Forwarded-For is trusted only behind a network policy, or by choice."""

    def render(*values: str, check: bool = True) -> str:
        return str(run(tool("helm"), "template", CHART, IMAGE, *EVERYTHING, *values, check=check))

    def trusting(*values: str) -> set[str]:
        return set(re.findall(r'(\w+)_TRUST_FORWARDED_FOR\s+value: "true"', render(*values)))

    everyone, no_policy = "--set-json=networkPolicy.clients=[]", "--set=networkPolicy.enabled=false"
    chosen = "--set=services.api.env.API_TRUST_FORWARDED_FOR="
    assert trusting() == {"API", "REALTIME"}
    for value in (everyone, no_policy):
        assert "set networkPolicy.clients" in render(value, check=False), value
    assert trusting(everyone, "--set=ingress.enabled=false") == {"REALTIME"}
    assert trusting(everyone, f"{chosen}false") == {"REALTIME"}
    assert trusting(no_policy, f"{chosen}true") == {"API"}


def check_sandbox_manifests() -> None:
    """Check that `kubectl delete -k` would leave the namespace of the release and its database."""
    rendered = run(tool("kubectl"), "kustomize", MANIFESTS).split("\n---\n")
    namespaces = [it for it in rendered if "\nkind: Namespace\n" in it]
    assert re.findall(r"(?m)^  name: (.*)", "\n".join(namespaces)) == ["devart-sandboxes"]


def kubectl(*arguments, **options):
    """Run kubectl in the namespace devart."""
    cache = f"--cache-dir={scratch.path}/kubectl"
    return run(tool("kubectl"), f"--kubeconfig={config}", cache, "-ndevart", *arguments, **options)


def helm(*arguments):
    """Run Helm in the namespace devart."""
    return run(tool("helm"), f"--kubeconfig={config}", "-ndevart", *arguments)


def objects(kind, release):
    """Return a release's objects by component."""
    listed = kubectl("get", kind, f"-lapp.kubernetes.io/instance={release}", "-ojson")
    items = json.loads(listed)["items"]
    return {it["metadata"]["labels"]["app.kubernetes.io/component"]: it for it in items}


def container(workload):
    """Return a workload's command and its environment, resolved as a kubelet does."""
    [spec] = workload["spec"]["template"]["spec"]["containers"]
    env = {}
    for variable in spec["env"]:
        if source := variable.get("valueFrom", {}).get("secretKeyRef"):
            data = json.loads(kubectl("get", "secret", source["name"], "-ojson"))["data"]
            env[variable["name"]] = base64.b64decode(data[source["key"]]).decode()
        else:
            env[variable["name"]] = re.sub(r"\$\((\w+)\)", lambda it: env[it[1]], variable["value"])
    return [PROGRAMS / spec["command"][0], *spec["command"][1:]], env


def check_tool_servers() -> None:
    """Only the gateway mounts the file of tool servers, and a change replaces its pods."""
    before = objects("deployments", "devart")
    assert [name for name, it in before.items() if "tool-servers" in json.dumps(it)] == ["gateway"]
    pod = before["gateway"]["spec"]["template"]
    folder, file = os.path.split(container(before["gateway"])[1]["GATEWAY_MCP_CONFIG"])
    [mount] = (
        it for it in pod["spec"]["containers"][0]["volumeMounts"] if it["mountPath"] == folder
    )
    [volume] = (it for it in pod["spec"]["volumes"] if it["name"] == mount["name"])
    data = json.loads(kubectl("get", "secret", volume["secret"]["secretName"], "-ojson"))["data"]
    assert json.loads(base64.b64decode(data[file])) == {"mcpServers": TOOLS}
    helm("upgrade", "devart", CHART, "--reuse-values", "--set=mcpServers.search.url=http://other")
    assert objects("deployments", "devart")["gateway"]["spec"]["template"] != pod


def check_network() -> None:
    """Every service gets the proxy and the CA, and no Ingress host leads to metrics."""
    for name, workload in objects("deployments", "devart").items():
        if name != "postgrest":
            _, env = container(workload)
            assert env["DEVART_PROXY_URL"] == "http://p.test", name
            assert env["DEVART_NO_PROXY"] == ".svc,.cluster.local,corp.test", name
            mounts = workload["spec"]["template"]["spec"]["containers"][0]["volumeMounts"]
            assert env["SSL_CERT_FILE"] in (f"{it['mountPath']}/ca.crt" for it in mounts), name
    rules = objects("ingresses", "devart")["ingress"]["spec"]["rules"]
    first = [rule["http"]["paths"][0] for rule in rules]
    routes = [(it["path"], it["backend"]["service"]["name"]) for it in first]
    assert routes == [("/metrics", "devart-blocked")] * 2


def check_cloudnativepg():
    """With everything on, every pod is admitted, and an upgrade keeps the secrets."""
    kubectl("create", "secret", "generic", "proxy", "--from-literal=DEVART_PROXY_URL=http://p.test")
    helm("install", "devart", CHART, IMAGE, *EVERYTHING)
    check_network()
    deployments, job = objects("deployments", "devart"), objects("jobs", "devart")["migration"]
    by_default = {"api", "gateway", "realtime", "notify", "openai", "postgrest"}
    assert set(deployments) == {*by_default, *OPTIONAL}
    # The guide's timeout is 15 minutes.
    assert all(it["spec"]["progressDeadlineSeconds"] > 15 * 60 for it in deployments.values())
    assert set(objects("services", "devart")) == {*deployments, "blocked"}
    for kind in ("poddisruptionbudgets", "networkpolicies"):
        assert set(objects(kind, "devart")) == set(deployments), kind
    for workload in (*deployments.values(), job):
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}}
        pod["spec"] = workload["spec"]["template"]["spec"]
        kubectl("create", "--dry-run=server", "-f-", input=json.dumps(pod))
    assert "violates PodSecurity" in kubectl("run", "plain", "--image=plain", check=False)

    _, env = container(deployments["api"])
    assert env["GATEWAY_URL"] == "https://b.example.org"
    assert env["OUTBOX_POLL_MS"] == "2000000"
    [postgrest] = deployments["postgrest"]["spec"]["template"]["spec"]["containers"]
    [options] = (it["value"] for it in postgrest["env"] if it["name"] == "PGOPTIONS")
    assert "statement_timeout" in options
    database = objects("clusters.postgresql.cnpg.io", "devart")["db"]["spec"]
    assert database["postgresql"]["synchronous"]["dataDurability"] == "required"
    assert database["postgresql"]["synchronous"]["failoverQuorum"] is True
    assert database["bootstrap"]["initdb"]["localeCType"] == "C.UTF-8"
    assert (database["primaryUpdateMethod"], database["smartShutdownTimeout"]) == ("switchover", 0)
    [trigger] = objects("scaledobjects", "devart")["reviewer"]["spec"]["triggers"]
    assert trigger["metadata"]["host"] == "devart-db-rw.devart.svc"

    secret = objects("secrets", "devart")["secrets"]["data"]
    helm("upgrade", "devart", CHART, IMAGE, *EVERYTHING, "--set=image.tag=next")
    assert objects("secrets", "devart")["secrets"]["data"] == secret
    assert objects("jobs", "devart")["migration"]["metadata"]["name"] != job["metadata"]["name"]
    check_tool_servers()
    check_runner()
    helm("uninstall", "devart")
    assert objects("clusters.postgresql.cnpg.io", "devart")
    return trigger["metadata"]["query"]


def check_runner() -> None:
    """Check that the runner needs a namespace of its own, from which the policies admit it."""
    values = [IMAGE, *EVERYTHING, f"--set={RUNNER},runner.namespace=runners"]
    for name in ("image", "existingSecret", "args"):
        lacking = f"--set=runner.{name}=null"
        error = run(tool("helm"), "template", CHART, *values, lacking, check=False)
        assert f"set runner.{name} " in error, error
    kubectl("create", "namespace", "runners")
    kubectl("-nrunners", "create", "serviceaccount", "default")
    for mode in ("false", "true"):
        helm("upgrade", "devart", CHART, *values, f"--set=runner.userNamespace={mode}")
        deployment = kubectl("-nrunners", "get", "deployment", "devart-runner", "-ojson")
        assert "devart-secrets" not in deployment
        template = json.loads(deployment)["spec"]["template"]
        pod = {**template, "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod"}}
        create = ["create", "--dry-run=server", "-f-"]
        kubectl("-nrunners", *create, input=json.dumps(pod))
        assert "violates PodSecurity" in kubectl(*create, input=json.dumps(pod), check=False)
    peer = {
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "runners"}},
        "podSelector": {"matchLabels": template["metadata"]["labels"]},
    }
    admitting = {
        name
        for name, policy in objects("networkpolicies", "devart").items()
        if any(peer in rule["from"] for rule in policy["spec"].get("ingress", []))
    }
    assert admitting == {"api", "gateway"}


def start_postgres():
    """Start an empty database and return its URL."""
    port, folder = free_port(), scratch.path / "postgres"
    programs = run("pg_config", "--bindir")
    run("install", "-d", "-opostgres", folder)
    (folder / "password").write_text(OWNER_PASSWORD)
    user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig=keep"]
    options = ["-N", "-EUTF8", "--auth=scram-sha-256", f"--pwfile={folder}/password"]
    run(*user, f"{programs}/initdb", *options, folder / "data", cwd=folder)
    options = [f"-D{folder}/data", f"-k{folder}", f"-p{port}", "--wal_level=logical"]
    scratch.start("postgres", *user, f"{programs}/postgres", *options, cwd=folder)
    scratch.wait("postgres", lambda: succeeds("pg_isready", "-h127.0.0.1", f"-p{port}"))
    return f"postgresql://127.0.0.1:{port}/postgres?sslmode=disable"


def check_external_database(scaler_query):
    """With an existing Secret and an external database, the Job and the services work."""
    url = start_postgres()
    owner = ["--from-literal=username=postgres", f"--from-literal=password={OWNER_PASSWORD}"]
    kubectl("create", "secret", "generic", "owner", *owner)
    values = f"database.url={url},database.existingSecret=owner,existingSecret=devart-secrets"
    helm("install", "external", CHART, IMAGE, f"--set={values}")
    assert not objects("secrets", "external")

    command, job = container(objects("jobs", "external")["migration"])
    run(*command, env=job, cwd=scratch.path)
    for name in ("notify", "realtime", "gateway", "api"):
        command, env = container(objects("deployments", "external")[name])
        bind = f"127.0.0.1:{free_port()}"
        env = {key: re.sub(r"//[\w.-]+\.svc:", "//127.0.0.1:", it) for key, it in env.items()}
        variable = "BRIDGE_BIND" if name == "notify" else f"{name.upper()}_BIND"
        scratch.start(name, *command, env={**env, variable: bind})
        scratch.wait(name, lambda bind=bind: is_ready(f"http://{bind}"))
    complete_task(f"http://{bind}", job["ADMIN_EMAIL"], job["ADMIN_PASSWORD"])

    scaler = {**os.environ, "PGUSER": "devart_scaler", "PGPASSWORD": job["DEVART_PASSWORD_SCALER"]}
    assert run("psql", url, "-XAtc", scaler_query, env=scaler) == "0"


check_values()
check_forwarded_addresses()
check_sandbox_manifests()
with Scratch() as scratch:
    config = cluster.start(scratch)
    kubectl("create", "namespace", "devart")
    run(tool("kubectl"), f"--kubeconfig={config}", "apply", "-k", MANIFESTS)
    kubectl("label", "namespace", "devart", "pod-security.kubernetes.io/enforce=restricted")
    # A controller would create this one.
    kubectl("create", "serviceaccount", "default")
    check_external_database(check_cloudnativepg())
