"""Searching, and adding with a script's key, against the real API."""

from __future__ import annotations

import os

import pytest
from admin import Admin, Agent

from devart import Client, Forbidden
from devart._transport.transport import _credential


def test_agents_find_what_supervisors_added(admin: Admin, agent: Agent) -> None:
    with Client(admin.api_url, os.environ["DEVART_ADMIN_TOKEN"]) as supervisor:
        first = supervisor.add_knowledge(
            "Hyphae", "Mycelium grows at night.", {"team": "red"}, source="test/hyphae"
        )
        again = supervisor.add_knowledge("Hyphae", "Mycelium grows by day.", source="test/hyphae")
    assert first == again
    with Client(admin.api_url, agent.api_key) as client:
        passages = client.search_knowledge("When does mycelium grow?", 1)
        assert [passage.document_id for passage in passages] == [first]
        assert passages[0].content == "Mycelium grows by day."
        assert client.search_knowledge("mycelium", metadata={"team": "nobody"}) == []
        with pytest.raises(Forbidden):
            client.add_knowledge("t", "c")


def test_a_scripts_key_is_shown_as_one() -> None:
    assert _credential("dvs_a_b_c") == {"Authorization": "Bearer dvs_a_b_c"}
    assert _credential("dva_a_b_c") == {"X-Agent-Key": "dva_a_b_c"}
