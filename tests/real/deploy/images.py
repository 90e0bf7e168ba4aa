"""The images, started with the commands and variables of the Compose file, complete a task."""

# mypy: allow-untyped-defs, allow-untyped-calls
import json
from pathlib import Path

from complete_task import complete_task
from containers import BASE, POSTGRES, Containers
from support import VERSION, Scratch, free_port, is_ready, run, succeeds, tool

VERIFY = """
import sys, jwt
keys = jwt.PyJWKSet.from_json(sys.stdin.read())
for token in sys.argv[1:]:
    key = keys[jwt.get_unverified_header(token).get("kid")]
    jwt.decode(token, key, audience="authenticated")
    print(key.algorithm_name)
"""

with Scratch() as scratch:
    dist = scratch.pack()
    containers = Containers(scratch)
    containers.commit_base()

    volume = Path(run(*containers.buildah, "mount", containers.build("extension", dist)))
    assert (volume / "lib/pg_devart.so").is_file()
    assert (volume / f"share/extension/pg_devart--{VERSION}.sql").is_file()
    assert list(volume.glob("licenses/*/copyright"))

    # On Debian instead of Supabase's image, so this covers only the case without a Nix wrapper.
    supabase = containers.command(containers.build("supabase", dist))
    run(*supabase, "ls", f"{POSTGRES}/../lib/pg_devart.so")
    run(*supabase, "ls", "/usr/share/postgresql/15/extension/pg_devart.control")

    # A server that is older than the extension's build is refused.
    old = containers.create(BASE)
    script = "printf '#!/bin/sh\necho PostgreSQL 15.1\n' | install /dev/stdin /usr/bin/pg_config"
    run(*containers.command(old), "sh", "-c", script)
    run(*containers.buildah, "commit", "--rm", "--disable-compression", old, "localhost/old")
    refusal = run(*containers.build_command("supabase", dist, "localhost/old"), check=False)
    assert "and the image has 15.1." in refusal, refusal

    # The tests of the guides start its sandbox, which needs a real container.
    runner = containers.command(containers.build("runner", dist))
    assert run(*runner, "id", "-u") == "10001"
    assert run(*runner, "tini", "-s", "--", "devart", "--version") == f"devart {VERSION}"
    run(*runner, "which", "bash", "git", "/usr/bin/unshare", "/usr/bin/setpriv")
    bubblewrap = run(*runner, "bwrap", "--version").split()[1]
    run("dpkg", "--compare-versions", bubblewrap, "ge", "0.12")

    # The base image here has no entrypoint, so the test creates the cluster.
    port = free_port()
    postgres = containers.command(
        containers.build("postgres", dist), "--user=postgres", env={"PGHOST": "/tmp"}
    )
    project = scratch.compose()
    run(project / "generate-secrets")
    compose = json.loads(run(tool("docker-compose"), "config", "--format=json", cwd=project))
    password = compose["services"]["postgres"]["environment"]["POSTGRES_PASSWORD"]
    data = "/var/lib/postgresql/cluster"
    initdb = f"{POSTGRES}/initdb -N -EUTF8 --auth-host=scram-sha-256 --pwfile=<(echo {password})"
    run(*postgres, "bash", "-c", f"{initdb} {data}")
    scratch.start(
        "postgres", *postgres, f"{POSTGRES}/postgres", "-k/tmp", "-D", data, f"--port={port}"
    )
    scratch.wait("postgres", lambda: succeeds(*postgres, "pg_isready", f"--port={port}"))
    run(*postgres, "sh", "-c", f"createdb -p{port} $POSTGRES_DB")
    assert (
        run(*postgres, "psql", f"-p{port}", "-Atc", "show shared_preload_libraries") == "pg_devart"
    )

    services = containers.build("services", dist)
    assert run(*containers.command(services), "id", "-u") == "10001"
    run(*containers.command(services), "sh", "-c", "test -r $OPENAI_MODEL_DIR/model.safetensors")

    def command(name, **extra):
        """Return a Compose service's command line, with its addresses on loopback."""
        service = compose["services"][name]
        env = {
            variable: value.replace("@postgres:5432", f"@127.0.0.1:{port}")
            .replace("//api:", "//127.0.0.1:")
            .replace("//realtime:", "//127.0.0.1:")
            .replace("//postgrest:", "//127.0.0.1:")
            for variable, value in service["environment"].items()
        }
        mounts = [(scratch.path / it["source"], it["target"]) for it in service.get("volumes", [])]
        for secret in service.get("secrets", []):
            mounts.append((compose["secrets"][secret["source"]]["file"], secret["target"]))
        options = [f"--volume={source}:{target}" for source, target in mounts]
        if "user" in service:
            options.append(f"--user={service['user']}")
        return [*containers.command(services, *options, env=env | extra), *service["command"]]

    run(*command("init"))
    urls = {}
    for name in ("api", "gateway", "realtime", "notify", "openai"):
        bind = f"127.0.0.1:{free_port()}"
        variable = "BRIDGE_BIND" if name in ("notify", "openai") else f"{name.upper()}_BIND"
        urls[name] = f"http://{bind}"
        scratch.start(name, *command(name, **{variable: bind}))
        scratch.wait(name, lambda name=name: is_ready(urls[name]))
    run(*containers.command(services), "curl", "-fsS", f"{urls['api']}/readyz")

    admin = compose["services"]["init"]["environment"]
    login = admin["ADMIN_EMAIL"], admin["ADMIN_PASSWORD"]
    tokens = [complete_task(urls["api"], *login)]

    # PostgREST's file has the secret, and with ES256 a key set that verifies both kinds of token.
    (scratch.path / "postgrest-keys").mkdir()
    keys = scratch.path / "postgrest-keys/jwt"
    assert compose["services"]["postgrest"]["environment"]["PGRST_JWT_SECRET"] == "@/keys/jwt"
    run(*command("postgrest-keys", API_URL=urls["api"]))
    assert keys.read_text() == compose["services"]["api"]["environment"]["SUPABASE_JWT_SECRET"]

    pem = run("openssl", "genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")
    signing = {"API_JWT_ALGORITHM": "ES256", "API_JWT_SIGNING_KEY": "".join(pem.splitlines()[1:-1])}
    bind = f"127.0.0.1:{free_port()}"
    scratch.start("es256", *command("api", API_BIND=bind, **signing))
    scratch.wait("es256", lambda: is_ready(f"http://{bind}"))
    tokens.append(complete_task(f"http://{bind}", *login))
    run(*command("postgrest-keys", API_URL=f"http://{bind}"))
    python = scratch.venv("jwt", "pyjwt[crypto]")
    assert run(python, "-c", VERIFY, *tokens, input=keys.read_text()).split() == ["HS256", "ES256"]
