"""A gateway with two tool servers, and one agent of the framework under test."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path

import httpx
import pytest
from driver import FRAMEWORK, REASONING_MODELS, RUNTIME, Agent, api, wait_until
from shop import Shop
from world import World

_GATEWAY_URL = os.environ["DEVART_TEST_GATEWAY_URL"]


@pytest.fixture(scope="session")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a folder with the programs and the guide's code, in which Node finds its packages."""
    path = tmp_path_factory.mktemp("programs")
    shutil.copytree(Path(__file__).with_name("programs"), path, dirs_exist_ok=True)
    (path / "node_modules").symlink_to(Path(os.environ["DEVART_TEST_PACKAGES"], "node_modules"))
    guide = (Path(__file__).parents[3] / "docs/guides/frameworks.md").read_text()
    for name, code in re.findall(r"```\w+\n\S+ (\w+\.\w+)\n(.*?)```", guide, re.S):
        (path / name).write_text(code)
    return path


@pytest.fixture(scope="session")
def world(folder: Path) -> Iterator[World]:
    """Start the provider, and a gateway in front of it."""
    world = World()
    mail = {"args": [str(folder / "mail_server.py")], "env": {"WORLD_URL": world.url}}
    servers = {
        "time": {"command": sys.executable, "args": ["-m", "mcp_server_time"]},
        "mail": {"command": sys.executable, **mail},
    }
    (folder / "mcp.json").write_text(json.dumps({"mcpServers": servers}))
    env = {
        "GATEWAY_BIND": _GATEWAY_URL.removeprefix("http://"),
        "GATEWAY_DATABASE_URL": os.environ["DEVART_TEST_GATEWAY_DATABASE_URL"],
        "GATEWAY_PROVIDER_MOCK_URL": os.environ["DEVART_TEST_MOCK_PROVIDER_URL"],
        "GATEWAY_PROVIDER_COUNTED_URL": world.url,
        "GATEWAY_MCP_CONFIG": str(folder / "mcp.json"),
        "RUST_LOG": "warn",
    }
    program = Path(os.environ["DEVART_TEST_CLI"]).with_name("devart-gateway")
    with world, subprocess.Popen([program], env=env) as gateway:
        try:
            wait_until(_is_ready)
            model = {"name": "counted", "provider": "counted", "input_price": 1, "output_price": 4}
            api("POST", "/models", model)
            for name, upstream in REASONING_MODELS.items():
                mock = {"name": name, "provider": "mock", "upstream": upstream}
                api("POST", "/models", model | mock)
            yield world
        finally:
            gateway.kill()
            world.shutdown()


def _is_ready() -> bool:
    with suppress(httpx.TransportError):
        return httpx.get(f"{_GATEWAY_URL}/readyz").is_success
    return False


@pytest.fixture(scope="session")
def shared_agent(world: World, folder: Path) -> Iterator[Agent]:
    """Start an agent that is built once and serves the tasks of all tests."""
    [program] = folder.glob(f"with_{FRAMEWORK}.*")
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        yield agent


@pytest.fixture
def agent(shared_agent: Agent) -> Iterator[Agent]:
    """Return the shared agent, and show its output if the test fails."""
    shared_agent.log.write_text("")
    yield shared_agent
    sys.stdout.write(shared_agent.log.read_text()[-6000:])


@pytest.fixture(scope="session")
def shop_agent(world: World, folder: Path) -> Iterator[Agent]:
    """Start the agent that has the shop's handlers."""
    with closing(Agent(world, [RUNTIME, folder / f"shop_{FRAMEWORK}.py"], folder)) as agent:
        yield agent


@pytest.fixture
def shop(shop_agent: Agent) -> Iterator[Shop]:
    """Return a new shop, and show its questions and the agent's output if the test fails."""
    shop_agent.log.write_text("")
    shop = Shop(shop_agent)
    yield shop
    sys.stdout.write("\n".join([*shop.decisions, shop_agent.log.read_text()[-3000:]]))


@pytest.fixture(params=["invoke", "ainvoke"])
def runs(world: World, request: pytest.FixtureRequest) -> Iterator[object]:
    """Return an agent in this process that runs graphs."""
    from graph_runs import Runs  # noqa: PLC0415 - only one environment has LangGraph

    runs = Runs(is_async=request.param == "ainvoke")
    with runs.sdk:
        yield runs
