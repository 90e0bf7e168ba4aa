"""Usage: complete_task.py API_URL. Signs in as ADMIN_EMAIL and takes a task through its life.

The release workflow runs this against Compose and kind too. With --rest it also checks
PostgREST.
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
        check_postgrest(api, admin, task)
    return admin


def check_postgrest(api, admin, done_task):
    """Check what the other tests can only check against a mock."""

    def send(path, body=None, token=admin, prefer="return=headers-only"):
        headers = {"content-type": "application/json", "authorization": f"Bearer {token}"}
        data = None if body is None else json.dumps(body).encode()
        url = f"{api}/rest/v1/{path}"
        request = urllib.request.Request(url, data, {**headers, "prefer": prefer})
        try:
            response = urllib.request.urlopen(request)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.status, json.loads(response.read() or "null"), response.headers

    def rpc(name, **arguments):
        return send(f"rpc/{name}", arguments, prefer="return=representation")[:2]

    assert rpc("cancel_task", task_id=str(uuid.uuid4()))[0] == HTTPStatus.NOT_FOUND
    assert rpc("retry_task", task_id=done_task)[0] == HTTPStatus.CONFLICT
    _, error = rpc("create_task", title="refused", max_retries=-1)
    assert json.loads(error["details"]) == {"field": "max_retries"}, error
    assert "sign in" in send("tasks", token="sb_publishable_devart")[1]["message"]
    assert send("")[1]["basePath"] == "/rest/v1"
    created = send("tasks", {"title": "inserted", "required_capabilities": ["none"]})
    assert created[2]["location"].startswith("/rest/v1/tasks?id="), created
    [row] = send(f"tasks?select=agents!inner(name)&id=eq.{done_task}")[1]
    assert row["agents"]["name"].startswith("smoke-"), row


if __name__ == "__main__":
    admin_email = os.environ.get("ADMIN_EMAIL", "admin@devart.local")
    complete_task(sys.argv[1], admin_email, os.environ["ADMIN_PASSWORD"], rest="--rest" in sys.argv)
