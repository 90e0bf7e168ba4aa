"""Proxy variables do not apply to an API on loopback; an unusable one is named."""

from __future__ import annotations

import os

import pytest
from stand_in import StandIn, json_answer, stand_in

from devart import Client
from devart.testing import make_task


@pytest.fixture(autouse=True)
def _no_proxy_variables(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [name for name in os.environ if name.upper().endswith("_PROXY")]:
        monkeypatch.delenv(name)


@pytest.mark.parametrize("host", ["127.0.0.1", "localhost"])
@pytest.mark.parametrize(
    ("variable", "scheme"),
    [("HTTP_PROXY", "http"), ("all_proxy", "socks5"), ("ALL_PROXY", "socks")],
)
def test_an_api_on_loopback_is_called_directly(
    api: StandIn, monkeypatch: pytest.MonkeyPatch, host: str, variable: str, scheme: str
) -> None:
    with stand_in(StandIn()) as proxy:
        monkeypatch.setenv(variable, proxy.url.replace("http", scheme))
        with Client(api.url.replace("127.0.0.1", host), "dva_key") as client:
            client.heartbeat()
    assert (len(api.requests), proxy.requests) == (1, [])


def test_another_api_is_called_through_the_proxy(
    api: StandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTP_PROXY", api.url)
    with Client("http://devart.invalid", "dva_key") as client:
        client.heartbeat()
    assert api.requests[0].path == "http://devart.invalid/api/agents/heartbeat"


def test_an_unusable_proxy_is_named(api: StandIn, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ALL_PROXY", api.url.replace("http", "socks"))
    with pytest.raises(ValueError, match="ALL_PROXY"):
        Client("http://devart.invalid", "dva_key")


@pytest.mark.parametrize(("no_proxy", "warns"), [("", True), ("127.0.0.1", False)])
def test_a_proxy_between_a_model_client_and_the_gateway_is_named(
    api: StandIn, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture,
    no_proxy: str, warns: bool,
) -> None:  # fmt: skip
    monkeypatch.setenv("HTTP_PROXY", api.url)
    monkeypatch.setenv("NO_PROXY", no_proxy)
    api.script("gateway", json_answer(base_url=f"{api.url}/v1", api_key="dvg_key"))
    with Client(api.url, "dva_key") as client:
        client.gateway(make_task())
    assert ("HTTP_PROXY is set" in caplog.text) == warns
