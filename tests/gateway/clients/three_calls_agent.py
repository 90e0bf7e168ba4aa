"""An agent that makes three streamed calls, and in its first attempt is killed during the third."""

from __future__ import annotations

import os
import signal

from openai import OpenAI

from devart import AgentSDK, Task


def handle(task: Task) -> list[int]:
    """Return how many words each reply has."""
    client = OpenAI(**sdk.gateway(task))
    counts = []
    for words in (10, 20, 30):
        text = ""
        for chunk in client.chat.completions.create(
            model="smart",
            messages=[{"role": "user", "content": f"mock:tokens={words} mock:delay=20"}],
            stream=True,
        ):
            text += chunk.choices[0].delta.content or ""
            if text and words == 30 and task.attempt == 1:
                os.kill(os.getpid(), signal.SIGKILL)
        counts.append(len(text.split()))
    return counts


with AgentSDK.from_env() as sdk:
    sdk.start_consuming(handle, max_tasks=1)
