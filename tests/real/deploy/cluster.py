"""A real Kubernetes API server without nodes, with the CRDs that the chart uses."""

# mypy: allow-untyped-defs, allow-untyped-calls
import json
import secrets
from pathlib import Path

from support import CACHE, free_port, run, succeeds, tool

CRDS = {
    "github.com/cloudnative-pg/cloudnative-pg@v1.30.2": ["postgresql.cnpg.io_clusters"],
    "github.com/kedacore/keda/v2@v2.18.1": [
        "keda.sh_scaledobjects",
        "keda.sh_triggerauthentications",
    ],
}


def start(scratch):
    """Start the programs that `devart setup --tests` installs. Return the path of a kubeconfig."""
    programs, folder = max(CACHE.glob("kubernetes-1.*")), scratch.path
    port, token = free_port(), secrets.token_hex()
    clients, peers = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    (folder / "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
    run("openssl", "genrsa", "-out", folder / "accounts.key", "2048")
    scratch.start(
        *("etcd", programs / "etcd", f"--data-dir={folder}/etcd", "--unsafe-no-fsync"),
        *(f"--listen-client-urls={clients}", f"--advertise-client-urls={clients}"),
        f"--listen-peer-urls={peers}",
    )
    scratch.start(
        *("kubernetes", programs / "kube-apiserver", f"--etcd-servers={clients}"),
        *(f"--secure-port={port}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1"),
        *("--cert-dir=.", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC"),
        *("--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24"),
        f"--service-account-issuer=https://127.0.0.1:{port}",
        "--service-account-key-file=accounts.key",
        "--service-account-signing-key-file=accounts.key",
        cwd=folder,
    )
    server = {"server": f"https://127.0.0.1:{port}", "certificate-authority": "apiserver.crt"}
    config = {
        "clusters": [{"name": "test", "cluster": server}],
        "users": [{"name": "test", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    kubeconfig = folder / "kubeconfig"
    kubeconfig.write_text(json.dumps(config))
    kubectl = [tool("kubectl"), f"--kubeconfig={kubeconfig}", f"--cache-dir={folder}/kubectl"]
    scratch.wait("kubernetes", lambda: succeeds(*kubectl, "get", "--raw=/readyz"))

    for module, names in CRDS.items():
        source = Path(json.loads(run("go", "mod", "download", "-json", module, cwd=folder))["Dir"])
        for name in names:
            file = source / f"config/crd/bases/{name}.yaml"
            run(*kubectl, "create", "-f", file)
            established = [*kubectl, "wait", "--for=condition=Established", "-f", file]
            scratch.wait("kubernetes", lambda established=established: succeeds(*established))
    return kubeconfig
