"""Runs the task in the README's picture: model calls, a step, a sleep, and replays after it."""

from __future__ import annotations

import time
from datetime import UTC, datetime

from openai import OpenAI

from devart import AgentSDK, Task


def main() -> None:
    """Work on one task: once before its sleep, and once after."""
    with AgentSDK.from_env() as sdk:

        def handle(task: Task) -> None:
            client = OpenAI(**sdk.gateway(task))

            def ask(prompt: str, words: int) -> str | None:
                content = f"{prompt} mock:tokens={words} mock:delay=1"
                reply = client.chat.completions.create(
                    model="mock", messages=[{"role": "user", "content": content}]
                )
                return reply.choices[0].message.content

            ask("Plan the report.", 300)
            sdk.step("fetch tickets", effect="pure")(lambda: time.sleep(0.4))
            ask("Group the tickets.", 800)
            wake_at = sdk.step("schedule", effect="pure")(lambda: int(time.time()) + 2)
            sdk.sleep_until(datetime.fromtimestamp(wake_at, UTC))
            ask("Write the report.", 1200)

        sdk.run(handle, max_tasks=2)


if __name__ == "__main__":
    main()
