"""The SDK checks the server's version once, and refuses an older server."""

from __future__ import annotations

import asyncio
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import httpx
import pytest
from admin import Admin
from flaky_server import BROKEN_OFF, Answer, problem
from stand_in import StandIn

from devart import AgentSDK, AsyncDevart, Client, Devart, DevartError, Unavailable, __version__

MAJOR, MINOR = map(int, __version__.split(".")[:2])
OLDER = "0.9.7"
POLICY = {
    "Permissions-Policy": "camera=(), display-capture=(), geolocation=(), microphone=(), "
    "payment=(), usb=()"
}
REQUEST_ID = {"X-Request-Id": "1"}
AWAY = Answer(502, b"<h1>Away</h1>")


def health(version: str) -> Answer:
    return Answer(200, headers={**POLICY, **REQUEST_ID, "Devart-Version": version})


@pytest.fixture
def url(api: StandIn) -> str:
    """A URL that no earlier test has checked, even on the same port."""
    return f"{api.url}/{uuid.uuid4()}"


def _wait_async(url: str) -> object:
    async def wait() -> object:
        async with AsyncDevart(url, "dvs_key") as app:
            return await app.workflows.wait("run")

    return asyncio.run(wait())


def _consume(url: str) -> object:
    with AgentSDK(url, "dva_key", rabbitmq_url=None) as sdk:
        return sdk.start_consuming(pytest.fail)


def _create(url: str) -> object:
    with Devart(url, "dvs_key") as app:
        return app.tasks.create("Hello")


def _wait(url: str) -> object:
    with Devart(url, "dvs_key") as app:
        return app.workflows.wait("run")


@pytest.mark.parametrize("call", [_consume, _create, _wait, _wait_async])
@pytest.mark.parametrize(
    ("response", "version"),
    [
        (health(OLDER), OLDER),
        (Answer(200, headers=POLICY | REQUEST_ID), "0.11.0 or earlier"),
        (problem(503, **POLICY, **REQUEST_ID), "0.11.0 or earlier"),
    ],
)
def test_an_older_server_is_refused_before_any_call(
    api: StandIn, url: str, call: Callable[[str], object], response: Answer, version: str
) -> None:
    api.health = response
    api.offer()
    with pytest.raises(DevartError, match="upgrade the server first") as error:
        call(url)
    assert error.value.code == "server_too_old"
    assert f"its version is {version}, and this program's is {__version__}" in str(error.value)
    assert api.requests == []


@pytest.mark.parametrize(
    "version", [f"{MAJOR}.{MINOR}.0-rc.1", f"{MAJOR}.{MINOR + 100}.0", f"{MAJOR + 1}.0.0"]
)
def test_the_same_or_a_newer_release_is_checked_once(api: StandIn, url: str, version: str) -> None:
    api.health = health(version)
    for _ in range(2):
        with Client(url, "dva_key") as client, ThreadPoolExecutor(8) as threads:
            list(threads.map(lambda _: client.heartbeat(), range(8)))
    assert (api.version_checks, len(api.requests)) == (1, 16)


def test_an_unreachable_server_is_retried_and_then_checked(
    api: StandIn, url: str, eventually: Callable[[Callable[[], bool]], None]
) -> None:
    api.health = BROKEN_OFF
    with Client(url, "dva_key") as client, ThreadPoolExecutor(1) as threads:
        with pytest.raises(Unavailable):
            client.heartbeat()
        claim = threads.submit(client.claim)
        eventually(lambda: api.version_checks > 3)
        api.health = health(OLDER)
        with pytest.raises(DevartError, match="upgrade the server first"):
            claim.result()
    assert api.requests == []


@pytest.mark.parametrize("failure", [problem(503), AWAY])
def test_an_outage_behind_a_proxy_does_not_end_the_check(
    api: StandIn, url: str, failure: Answer
) -> None:
    api.health = failure
    api.script("claim", failure, failure, failure)
    with Client(url, "dva_key", retry_seconds=0.01) as client:
        with pytest.raises(Unavailable):
            client.claim()
        calls = len(api.requests)
        assert api.version_checks == calls
        api.health = health(OLDER)
        with pytest.raises(DevartError, match="upgrade the server first"):
            client.claim()
    assert len(api.requests) == calls


def test_a_client_works_once_its_server_is_upgraded(api: StandIn, url: str) -> None:
    api.health = health(OLDER)
    with Client(url, "dva_key") as client:
        with pytest.raises(DevartError, match="upgrade the server first"):
            client.claim()
        assert api.version_checks == 1
        api.health = health(__version__)
        assert client.claim() == []


@pytest.mark.parametrize(
    "hidden",
    [
        Answer(403, b"<h1>No</h1>"),
        Answer(200, b"<html>"),
        Answer(200),
        AWAY,
        Answer(302, headers={"Location": "/login"}),
        Answer(200, headers=POLICY),
        Answer(200, headers={"Permissions-Policy": "camera=()", **REQUEST_ID}),
        health("unknown"),
    ],
)
def test_a_proxy_may_hide_the_version(api: StandIn, url: str, hidden: Answer) -> None:
    api.health = hidden
    with Client(url, "dva_key") as client:
        client.heartbeat()
        client.heartbeat()
    assert (api.version_checks, len(api.requests)) == (1, 2)


def test_the_server_has_the_version_of_this_sdk(admin: Admin) -> None:
    served = httpx.get(f"{admin.api_url}/healthz", trust_env=False, timeout=60).headers
    assert served["Devart-Version"] == __version__
    assert served["Permissions-Policy"] == POLICY["Permissions-Policy"]
    assert "X-Request-Id" in served
