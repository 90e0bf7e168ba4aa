"""Usage: complete_task.py API_URL. Signs in as ADMIN_EMAIL and takes a task through its life.

The release workflow runs this against Compose and kind too. With --rest it also reads the task
through PostgREST.
"""

# mypy: allow-untyped-defs, allow-untyped-calls
import json
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request
import uuid
from http import HTTPStatus


def complete_task(api, email, password, *, rest=False):
    """Create an agent and a task, then claim and complete the task. Return the admin's token."""

    def call(path, token=None, body=None, method=None):
        headers = {"content-type": "application/json"}
        if token and token.startswith("dva_"):
            headers["x-agent-key"] = token
        elif token:
            headers["authorization"] = f"Bearer {token}"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(api + path, data, headers, method=method)
        deadline = time.monotonic() + 60
        while True:
            try:
                with urllib.request.urlopen(request) as response:
                    return json.load(response)
            except urllib.error.HTTPError as error:
                # A busy API may time out waiting for a connection. The SDKs retry this too.
                if error.code != HTTPStatus.SERVICE_UNAVAILABLE or time.monotonic() > deadline:
                    raise
                time.sleep(1)

    login = {"email": email, "password": password}
    admin = call("/auth/v1/token?grant_type=password", body=login)["access_token"]
    name = f"smoke-{uuid.uuid4().hex[:8]}"
    key = call("/api/agents/register", admin, {"name": name, "capabilities": [name]})["api_key"]
    task = call("/api/tasks", admin, {"title": name, "required_capabilities": [name]})["id"]
    [claim] = call("/api/tasks/claim", key, {"max_tasks": 1, "wait_seconds": 20})["items"]
    result = {"status": "DONE", "lease_token": claim["lease_token"], "result": {"answer": 42}}
    call(f"/api/tasks/{task}/status", key, result, "PUT")
    assert call(f"/api/tasks/{task}", admin)["result"] == {"answer": 42}
    if rest:
        # PostgREST starts last and has no health check in Compose. curl repeats only after a 5xx.
        curl = ["curl", "-fsS", "--retry", "6", "-H", f"Authorization: Bearer {admin}"]
        rows = subprocess.check_output([*curl, f"{api}/rest/v1/tasks?select=title&id=eq.{task}"])
        assert json.loads(rows) == [{"title": name}]
    return admin


if __name__ == "__main__":
    admin_email = os.environ.get("ADMIN_EMAIL", "admin@devart.local")
    complete_task(sys.argv[1], admin_email, os.environ["ADMIN_PASSWORD"], rest="--rest" in sys.argv)
