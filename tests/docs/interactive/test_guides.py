"""Runs the code blocks of guides. `../interactive.rs` starts the services for each test."""

import json
import os
import re
import shlex
import shutil
from pathlib import Path

import pytest
from mock_postgrest import mock_postgrest
from reader import EMAIL, PASSWORD, ROOT, Reader, blocks


@pytest.fixture
def reader(tmp_path: Path) -> Reader:
    """Return a reader with an empty home directory."""
    return Reader(tmp_path)


def test_cli(reader: Reader) -> None:
    """Every command works outside the clone, with a login or a service key."""
    reader.create_account()
    reader.run("devart agent register reviewer")
    account = reader.run("devart service-account add ci --role supervisor --scope tasks")
    reader.run("devart task create Deploy --capability summarize --needs-approval")
    [approval] = json.loads(reader.run("devart inbox --json"))
    queued = reader.run("devart task create Unclaimed --capability other")
    examples = {
        # The task that the guide creates has finished by then.
        "cancel 5f3a9c1e": f"cancel {queued[-8:]}",
        "retry 5f3a9c1e": f"retry {queued[-8:]}",
        "dvs_...": re.findall(r"dvs_\S+", account)[0],
        "7b2d40aa": approval["id"][-8:],
        "5f3a9c1e": "$(devart task list --limit 1 --json | jq -r '.[0].id[-8:]')",
    }
    (reader.home / "notes.md").write_text("The linker fails.")
    (reader.home / ".config/fish/completions").mkdir(parents=True)
    reader.env["CI_JOB_ID"] = "17"

    printed = ""
    runner = "devart agent run --no-sandbox --capability summarize --capability coding"
    with reader.start(f"{runner} -- tr a-z A-Z"):
        for block in blocks("cli", "sh"):
            script = f"cd\n{block}"
            for example, value in examples.items():
                script = script.replace(example, value)
            printed += reader.run(script, typed=f"{EMAIL}\n{PASSWORD}\n")

    for text in ("SUMMARIZE THE REPORT", "REVIEW THE RELEASE", "THE LINKER FAILS", "search-api"):
        assert text in printed
    assert json.loads(reader.run("devart inbox --json")) == []
    assert "devart" in reader.run("source ~/.bashrc; complete -p devart")


def test_logs(reader: Reader) -> None:
    """The handler's record and the appended lines reach the terminal."""
    agent, append = blocks("logs", "python")
    [follow] = blocks("logs", "sh")
    reader.env["DEVART_API_KEY"] = reader.run("devart agent register crawler")
    reader.env["DEVART_API_URL"] = os.environ["API_URL"]
    task = reader.run("devart task create 'the sitemap'")
    agent = agent.replace("    return ", f"    {append}    return ")
    with reader.start(f"python -c {shlex.quote(agent)}"):
        printed = reader.run(follow.replace("TASK_ID", task))
    assert "working on the sitemap" in printed
    assert "page 2 fetched" in printed


def test_runner(reader: Reader) -> None:
    """The first example completes its task. `make test-real` runs the coding agents."""
    printed = reader.run(blocks("runner", "sh")[0] + "kill %1; wait $!")
    assert re.search(r"result.*HELLO, AGENT", printed), printed


def test_supabase_clients(reader: Reader) -> None:
    """The real client signs in, creates a task and reads it back."""
    reader.create_account()
    [example] = blocks("supabase-clients", "js")
    (reader.clone / "node_modules").symlink_to(ROOT / "tests/supabase/js/node_modules")
    (reader.clone / "example.mjs").write_text(
        f"""const [email, password] = {json.dumps([EMAIL, PASSWORD])};
        {example}
        console.log(JSON.stringify([data, error]));"""
    )
    with mock_postgrest():
        rows, error = json.loads(reader.run("node example.mjs"))
    assert error is None
    assert [(it["title"], it["status"], it["charges"]) for it in rows] == [
        ("Summarize the report", "TODO", [])
    ]


def test_typescript(reader: Reader) -> None:
    """The packed SDK installs and runs the agent, and the other examples match its types."""
    built = shutil.ignore_patterns("node_modules", "dist")
    sdk = shutil.copytree(ROOT / "agents/sdk-ts", reader.clone / "agents/sdk-ts", ignore=built)
    install, start = blocks("typescript", "sh")
    agent, *fragments = blocks("typescript", "ts")
    save = f"echo {shlex.quote(agent)} >agent.mts\n"
    reader.run(install + save + start, interrupt_at="This is a mock reply")
    [task] = json.loads(reader.run("devart task list --json"))
    assert task["status"] == "DONE"
    assert "The draft has" in reader.run(f"devart task logs {task['id']}")

    (reader.home / "writer/fragments.mts").write_text(
        """import { Agent } from "devart";
        declare const url: string, files: string[], agent: Agent;
        declare class Customer { id: string }
        declare function findCustomer(email: string): Promise<Customer>;
        declare function pay(customer: Customer | undefined, dollars: number): Promise<void>;
        declare function sendEmail(text: string): Promise<void>;
        declare function run(command: string): Promise<void>;
        """
        + "".join(f"await new Agent().run(async (task) => {{\n{it}}});\n" for it in fragments)
    )
    options = "--noEmit --strict --skipLibCheck --module nodenext"
    reader.run(f"cd ~/writer; {sdk}/node_modules/.bin/tsc {options} *.mts")
