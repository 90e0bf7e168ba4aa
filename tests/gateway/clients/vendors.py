"""The `openai` and `anthropic` packages on every route: text and tool calls, streamed and not."""

from __future__ import annotations

import json
import os
from typing import Any

import anthropic
import openai
import pytest

ACCESS: dict[str, Any] = {"base_url": os.environ["BASE_URL"], "api_key": os.environ["TASK_TOKEN"]}
SCHEMA = {"type": "object", "properties": {"city": {"type": "string"}}, "required": ["city"]}
ARGUMENTS = {"city": "mock"}
QUESTION = {"role": "user", "content": "Weather?"}
RESULT = "mock:say=It is sunny"


def chat(client: openai.OpenAI, streamed: bool) -> None:
    """Call a tool and reply, on /v1/chat/completions."""
    tools = [{"type": "function", "function": {"name": "f", "parameters": SCHEMA, "strict": True}}]

    def ask(*messages: Any) -> Any:
        request: dict[str, Any] = {"model": "smart", "messages": messages, "tools": tools}
        if not streamed:
            return client.chat.completions.create(**request).choices[0].message
        with client.chat.completions.stream(**request) as stream:
            return stream.get_final_completion().choices[0].message

    message = ask(QUESTION)
    [call] = message.tool_calls
    assert (call.function.name, json.loads(call.function.arguments)) == ("f", ARGUMENTS)
    result = {"role": "tool", "tool_call_id": call.id, "content": RESULT}
    assert ask(QUESTION, message, result).content == "It is sunny"


def responses(client: openai.OpenAI, streamed: bool) -> None:
    """Do the same on /v1/responses."""
    tools = [{"type": "function", "name": "f", "parameters": SCHEMA}]

    def ask(*items: Any) -> Any:
        request: dict[str, Any] = {"model": "smart", "input": items, "tools": tools}
        if not streamed:
            return client.responses.create(**request)
        with client.responses.stream(**request) as stream:
            deltas = [it.delta for it in stream if it.type == "response.output_text.delta"]
            assert "".join(deltas) == stream.get_final_response().output_text
            return stream.get_final_response()

    [call] = ask(QUESTION).output
    assert (call.name, json.loads(call.arguments)) == ("f", ARGUMENTS)
    result = {"type": "function_call_output", "call_id": call.call_id, "output": "sunny"}
    assert ask(QUESTION, call, result).output_text.startswith("This is a mock reply.")


def messages(client: anthropic.Anthropic, streamed: bool) -> None:
    """Do the same on /v1/messages."""
    tools = [{"name": "f", "input_schema": SCHEMA}]

    def ask(*turns: Any) -> Any:
        request: dict[str, Any] = {"model": "smart", "messages": turns, "tools": tools}
        if not streamed:
            return client.messages.create(max_tokens=100, **request)
        with client.messages.stream(max_tokens=100, **request) as stream:
            return stream.get_final_message()

    reply = ask(QUESTION)
    [call] = reply.content
    assert (reply.stop_reason, call.name, call.input) == ("tool_use", "f", ARGUMENTS)
    result = {"type": "tool_result", "tool_use_id": call.id, "content": RESULT}
    turns = [{"role": "assistant", "content": [call]}, {"role": "user", "content": [result]}]
    assert ask(QUESTION, *turns).content[0].text == "It is sunny"


def main() -> None:
    """Try everything."""
    gpt, claude = openai.OpenAI(**ACCESS), anthropic.Anthropic(**ACCESS)
    for streamed in (False, True):
        chat(gpt, streamed)
        responses(gpt, streamed)
        messages(claude, streamed)
    assert gpt.embeddings.create(model="smart", input=["a", "b"]).data[1].embedding == [0.5] * 4
    assert claude.messages.count_tokens(model="smart", messages=[]).input_tokens > 0
    assert [it.id for it in gpt.models.list()] == ["broke", "smart"]
    assert [it.id for it in claude.models.list()] == ["broke", "smart"]
    assert gpt.models.retrieve("smart").id == claude.models.retrieve("smart").id == "smart"
    assert gpt.responses.compact(model="smart", input="Hi").output[0].type == "compaction"
    azure = openai.AzureOpenAI(
        azure_endpoint=ACCESS["base_url"], api_key=ACCESS["api_key"], api_version="2024-10-21"
    )
    chat(azure, streamed=True)
    responses(azure, streamed=False)
    with pytest.raises(openai.NotFoundError, match="does not serve POST"):
        azure.images.generate(model="smart", prompt="A teapot")
    with pytest.raises(openai.NotFoundError, match="devart model add team/nope"):
        gpt.models.retrieve("team/nope")

    key = os.environ["AGENT_KEY"]
    with pytest.raises(openai.RateLimitError, match="Over budget"):
        gpt.with_options(api_key=key).responses.create(model="broke", input="Hi")
    with pytest.raises(anthropic.NotFoundError, match="devart model add nope"):
        claude.messages.create(model="nope", max_tokens=1, messages=[])


main()
