"""Validates a JSON list of messages and dialogs with Slack's own SDK."""

import json
import sys
from pathlib import Path

from slack_sdk.models.blocks import Block
from slack_sdk.models.views import View

for body in json.loads(Path(sys.argv[1]).read_text()):
    for block in body["blocks"]:
        parsed = Block.parse(block)
        assert parsed is not None, f"unknown block: {block}"
        # to_dict() validates, and leaves out what the SDK does not know.
        assert parsed.to_dict() == block, (parsed.to_dict(), block)
    if body.get("type") == "modal":
        assert View(**body).to_dict() == body, body
