"""Responses of a mock model provider, and the real clients that call it."""

from __future__ import annotations

from typing import Any

import anthropic
import openai
from openai.types.chat import ChatCompletion
from stand_in import StandIn, json_answer

# In each format: 600 plain and 400 cached input tokens, 70 plain and 30 reasoning output tokens.
CHAT = {
    "id": "chatcmpl-1",
    "object": "chat.completion",
    "created": 1,
    "model": "m",
    "choices": [
        {"index": 0, "finish_reason": "stop", "message": {"role": "assistant", "content": "Hi"}}
    ],
    "usage": {
        "prompt_tokens": 1000,
        "completion_tokens": 100,
        "total_tokens": 1100,
        "prompt_tokens_details": {"cached_tokens": 400},
        "completion_tokens_details": {"reasoning_tokens": 30},
    },
}
_RESPONSES_USAGE = {
    "input_tokens": 1000,
    "output_tokens": 100,
    "total_tokens": 1100,
    "input_tokens_details": {"cached_tokens": 400},
    "output_tokens_details": {"reasoning_tokens": 30},
}
_MESSAGES_USAGE = {
    "input_tokens": 600,
    "cache_read_input_tokens": 400,
    "output_tokens": 100,
    "output_tokens_details": {"thinking_tokens": 30},
}


def chat(provider: StandIn) -> ChatCompletion:
    provider.script("completions", json_answer(**CHAT))
    with openai.OpenAI(base_url=provider.url, api_key="key", max_retries=0) as client:
        return client.chat.completions.create(model="m", messages=[])


def responses(provider: StandIn) -> Any:
    provider.script("responses", json_answer(id="resp_1", output=[], usage=_RESPONSES_USAGE))
    with openai.OpenAI(base_url=provider.url, api_key="key", max_retries=0) as client:
        return client.responses.create(model="m", input="Hello")


def messages(provider: StandIn, **usage: Any) -> Any:
    provider.script("messages", json_answer(id="msg_1", content=[], usage=usage or _MESSAGES_USAGE))
    with anthropic.Anthropic(base_url=provider.url, api_key="key", max_retries=0) as client:
        return client.messages.create(model="m", max_tokens=100, messages=[])
