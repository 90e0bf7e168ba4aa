"""The images, started with the commands and variables of the Compose file, complete a task."""

import json
from pathlib import Path

from complete_task import complete_task
from containers import POSTGRES, Containers
from support import VERSION, Scratch, free_port, is_ready, run, succeeds, tool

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
            .replace("//realtime:", "//127.0.0.1:")
            .replace("//postgrest:", "//127.0.0.1:")
            for variable, value in service["environment"].items()
        }
        return [*containers.command(services, env=env | extra), *service["command"]]

    run(*command("init"))
    urls = {}
    for name in ("api", "gateway", "realtime", "openai"):
        bind = f"127.0.0.1:{free_port()}"
        variable = "BRIDGE_BIND" if name == "openai" else f"{name.upper()}_BIND"
        urls[name] = f"http://{bind}"
        scratch.start(name, *command(name, **{variable: bind}))
        scratch.wait(name, lambda name=name: is_ready(urls[name]))
    run(*containers.command(services), "curl", "-fsS", f"{urls['api']}/readyz")

    admin = compose["services"]["init"]["environment"]
    complete_task(urls["api"], admin["ADMIN_EMAIL"], admin["ADMIN_PASSWORD"])
