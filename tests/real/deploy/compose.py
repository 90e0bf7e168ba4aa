"""The Compose file is valid, has no default secret, and gives each service only its own."""

# mypy: allow-untyped-defs, allow-untyped-calls
import json

from support import VERSION, Scratch, run, tool

with Scratch() as scratch:
    project = scratch.compose()
    config = [tool("docker-compose"), "--profile=*", "config", "--format=json"]
    assert "run ./generate-secrets first" in run(*config, cwd=project, check=False)

    file = project / ".env"
    file.write_text("ADMIN_PASSWORD=chosen-by-hand")
    run(project / "generate-secrets")
    first = file.read_text()
    run(project / "generate-secrets")
    assert file.read_text() == first
    secrets = dict(line.split("=") for line in first.splitlines())
    assert secrets["ADMIN_PASSWORD"] == "chosen-by-hand"
    assert len(set(secrets.values())) == len(secrets)

    services = json.loads(run(*config, cwd=project))["services"]

    def holders(secret):
        """Return the services that are given a secret."""
        return {name for name, it in services.items() if secrets[secret] in json.dumps(it)}

    assert holders("POSTGRES_PASSWORD") == {"postgres", "init", "cli"}
    assert holders("SUPABASE_JWT_SECRET") == {"api", "realtime", "postgrest-keys", "cli"}
    for secret in secrets:
        if secret.startswith("DEVART_PASSWORD_"):
            assert {"init"} < holders(secret), secret
    assert holders("API_BROKER_SECRET") == {"api", "rabbitmq"}
    assert "statement_timeout" in services["postgrest"]["environment"]["PGOPTIONS"]
    for name in ("api", "cli", "notify"):
        assert services[name]["environment"]["API_PUBLIC_URL"] == "http://127.0.0.1:8080"
    published = [port for service in services.values() for port in service.get("ports", [])]
    assert {port["host_ip"] for port in published} == {"127.0.0.1"}

    assert not [secret for secret in secrets if "runner" in holders(secret)]
    assert list(services["runner"]["networks"]) == ["runner"]
    neighbors = {name for name, it in services.items() if "runner" in it["networks"]}
    assert neighbors == {"runner", "api", "gateway"}
    for registry in ("", "registry.test/devart"):
        own = "RUNNER_IMAGE=own:1\nRUNNER_ARGUMENTS=--setup 'npm ci' --preset codex\n"
        file.write_text(f"{first}{own}DEVART_REGISTRY={registry}\n")
        runner = json.loads(run(*config, cwd=project))["services"]["runner"]
        assert (runner["image"], runner.get("build")) == ("own:1", None)
        assert runner["command"] == ["--setup", "npm ci", "--preset", "codex"]

    assert services["postgrest"]["depends_on"]["api"]["restart"]
    assert services["realtime"]["environment"]["SUPABASE_JWKS_URL"].startswith("http://api:8080/")

    assert services["packages"]["build"]["args"]["DIST_PROFILE"] == "release"
    file.write_text(f"{first}DIST_PROFILE=dev\n")
    packages = json.loads(run(*config, cwd=project))["services"]["packages"]
    assert packages["build"]["args"]["DIST_PROFILE"] == "dev"

    file.write_text(f"{first}DEVART_REGISTRY=registry.test/devart\n")
    prebuilt = json.loads(run(*config, cwd=project))["services"].values()
    assert not [it for it in prebuilt if "build" in it or "pull_policy" in it]
    assert {it["image"] for it in prebuilt if "devart" in it["image"]} == {
        f"registry.test/devart/services:{VERSION}",
        f"registry.test/devart/runner:{VERSION}",
        f"registry.test/devart/postgres:{VERSION}-pg17",
    }

    file.write_text(f"{first}GATEWAY_MCP_CONFIG=./mcp.json\n")
    (project / "realtime.env").write_text("SUPABASE_JWKS_URL=https://keys.example.org\n")
    (project / "network.env").write_text("DEVART_PROXY_URL=http://proxy.test\n")
    changed = json.loads(run(*config, cwd=project))
    assert changed["secrets"]["tool-servers"]["file"] == str(project / "mcp.json")
    realtime = changed["services"]["realtime"]["environment"]
    assert realtime["SUPABASE_JWKS_URL"] == "https://keys.example.org"
    bridges = ("notify", "openai", "github", "git", "telegram")
    for name in ("api", "cli", "gateway", "realtime", *bridges):
        service = changed["services"][name]
        assert service["environment"]["DEVART_PROXY_URL"] == "http://proxy.test", name
        assert service["volumes"][0]["source"] == str(project / "certificates"), name
