"""Tools in a module without `from __future__ import annotations`: annotations are deferred."""

import typing
from annotationlib import Format, get_annotations
from collections.abc import Iterator
from typing import TYPE_CHECKING

import pytest
from pydantic import BaseModel
from stand_in import StandIn

from devart import Client
from devart._tools.values import Values

if TYPE_CHECKING:
    from decimal import Context

    from langchain_core.runnables import RunnableConfig


class Receipt(BaseModel):
    number: int


@pytest.fixture
def client(api: StandIn) -> Iterator[Client]:
    with Client(api.url, "dva_key") as client:
        yield client


def test_a_tool_may_name_types_that_exist_only_for_type_checkers(client: Client) -> None:
    def is_large(number: int, context: Context | None = None) -> bool:
        return number > 10

    @client.tool(approval=is_large, identified_by=["number"])
    def pay(number: int, context: Context | None = None) -> int:
        return number

    assert pay(1) == 1
    assert get_annotations(pay, format=Format.STRING)["context"] == "Context | None"


def test_such_a_tool_keeps_its_injected_arguments_and_its_result_type(client: Client) -> None:
    def pay(number: int, config: RunnableConfig) -> Receipt:
        return Receipt(number=number)

    values = Values(client, pay)
    texts, injected = values.arguments((1, {}), {})
    assert texts == {"arguments": '{"number":1}'}
    assert values.read('{"number":1}', {}, injected) == Receipt(number=1)


def test_frameworks_see_the_annotations_of_a_generated_tool(client: Client) -> None:
    def pay(number):
        return number

    pay.__annotations__ = {"number": int}
    assert typing.get_type_hints(client.tool(pay, effect="once")) == {"number": int}
