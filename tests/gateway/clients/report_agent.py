"""Makes three attempts to write a report in a tool. A task's title says how the model is called."""

from __future__ import annotations

from anthropic import Anthropic
from openai import OpenAI

from devart import AgentSDK, Task

PROMPT = "mock:tokens=1500"


def main() -> None:
    """Complete the task with the number of words."""
    with AgentSDK.from_env() as sdk:

        @sdk.tool(effect="idempotent")
        def write(how: str) -> str:
            if how == "messages":
                with Anthropic(**sdk.gateway()).messages.stream(
                    model="smart", max_tokens=8000, messages=[{"role": "user", "content": PROMPT}]
                ) as stream:
                    return stream.get_final_text()
            responses = OpenAI(**sdk.gateway()).responses
            if how == "whole":
                return responses.create(model="smart", input=PROMPT).output_text
            events = responses.create(model="smart", input=PROMPT, stream=True)
            return "".join(it.delta for it in events if it.type == "response.output_text.delta")

        def handle(task: Task) -> int:
            return len(write(task.title).split())

        sdk.run(handle, max_tasks=3)


if __name__ == "__main__":
    main()
