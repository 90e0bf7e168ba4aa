"""An agent that is built on import, as in the README."""

from __future__ import annotations

import time
from typing import Any

from agents import Agent, OpenAIChatCompletionsModel, RunConfig, Runner, function_tool
from anthropic import Anthropic
from google import genai
from openai import AsyncOpenAI, OpenAI

from devart import AgentSDK, Task, ToolRejected

sdk = AgentSDK.from_env()
ran: list[str] = []
orders = {7: "shipped"}


@sdk.tool(effect="idempotent")
def look_up(order: int) -> str:
    ran.append("look_up")
    return orders[order]


@sdk.tool(approval=True)
def send_email(text: str) -> str:
    ran.append("send_email")
    return f"Sent: {text}"


client = AsyncOpenAI(**sdk.gateway())
openai, anthropic = OpenAI(**sdk.gateway()), Anthropic(**sdk.gateway())
agent = Agent(
    name="support",
    instructions=lambda _context, _agent: f"mock:reword The time is {time.time_ns()}.",
    model=OpenAIChatCompletionsModel("mock", client),
    tools=[function_tool(look_up), function_tool(send_email)],
)


async def support(task: Task) -> object:
    prompt, config = task.description or "", RunConfig(tracing_disabled=True)
    if not task.payload["stream"]:
        return (await Runner.run(agent, prompt, run_config=config)).final_output
    run = Runner.run_streamed(agent, prompt, run_config=config)
    async for _ in run.stream_events():
        pass
    return run.final_output


def ask(prompt: str) -> str:
    """Return a reply that is worded differently each time."""
    tool: Any = {"type": "function", "name": "say", "parameters": {}}
    prompt += '\nmock:reword\ncall say {"text": "Hello there"}'
    reply = openai.responses.create(model="mock", input=prompt, tools=[tool], temperature=0.3)
    return "".join(it.arguments for it in reply.output if it.type == "function_call")


def clients(_: Task) -> object:
    request: dict[str, Any] = {"model": "mock", "messages": [{"role": "user", "content": "Grüße"}]}
    chunks = openai.chat.completions.create(**request, stream=True)
    said: list[object] = [chunk.choices[0].delta.content for chunk in chunks]
    with openai.responses.stream(model="mock", input="Hi") as events:
        said.append(events.get_final_response().output_text)
    with anthropic.messages.stream(**request, max_tokens=2000) as stream:
        said.append(stream.get_final_text())
    said.append(anthropic.messages.create(**request, max_tokens=2000).content[0].to_json())
    return [said, ask("same"), ask("same"), ask("other")]


def gemini(task: Task) -> object:
    access = sdk.gateway(task)
    options: Any = {"base_url": access["base_url"]}
    with genai.Client(api_key=access["api_key"], http_options=options) as google:
        chunks = google.models.generate_content_stream(model="mock", contents=task.title)
        said = "".join(chunk.text or "" for chunk in chunks)
        chat = google.chats.create(model="mock", config={"tools": [look_up]})
        return [said, chat.send_message('call look_up {"order": 7}').text]


def durable(task: Task) -> object:
    now = sdk.step("now", effect="pure")(time.time_ns)
    draft = sdk.step("draft", effect="pure")(lambda: ask(f"It is {now}"))
    sdk.emit_event("test.reviewed", key=task.id, payload={"at": time.time_ns()})
    event = sdk.wait_for_event("test.reviewed", key=task.id)
    approval = sdk.request_approval(task.title)
    if not approval.used:
        sdk.use_approval(approval, task.title)
        sdk.finish_approval(approval)
    try:
        return look_up(8)
    except KeyError as error:
        seen = [draft, event and event.payload, approval.note, repr(error)]
    try:
        return send_email("No")
    except ToolRejected as error:
        return [*seen, f"Error: {error}"]
