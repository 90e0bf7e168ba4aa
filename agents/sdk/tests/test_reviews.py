"""Pull requests: what a task says of its own, what is read of it, and what is answered on it."""

from __future__ import annotations

from typing import Any

import pytest
from flaky_server import problem
from ledger import problem_of
from stand_in import StandIn, json_answer

from devart import (
    ChangedFile,
    Client,
    Conflict,
    LeaseLost,
    NotFound,
    PullRequest,
    ReviewComment,
    Task,
    TaskFailed,
    TaskWaits,
    Unavailable,
)
from devart.testing import Rehearsal, make_task

PULL = {"repository": "octo/hello", "pull_number": 2, "head_sha": "abc", "title": "Say hello"}
PATCH = "@@ -1,3 +1,4 @@ def greet():\n one\n-two\n+2\n+3\n four\n\\ No newline at end of file"
FILE = {"path": "a.py", "status": "modified", "additions": 2, "deletions": 1, "patch": PATCH}


def pull_request(**members: Any) -> Any:
    known = {**PULL, "files": [FILE], "is_truncated": False, "failure": None}
    return json_answer(**{**known, **members})


@pytest.mark.parametrize("payload", [PULL, {"part": "review", "pull_request": PULL}])
def test_a_task_knows_its_pull_request(payload: dict[str, Any]) -> None:
    pull = make_task(payload).pull_request
    assert pull == PullRequest("octo/hello", 2, "abc", "Say hello")
    assert str(pull) == "octo/hello#2"


@pytest.mark.parametrize(
    "payload",
    [
        None,
        [PULL],
        {"pull_request": "octo/hello#2"},
        {**PULL, "repository": ""},
        {**PULL, "pull_number": True},
        {**PULL, "pull_number": "2"},
        {**PULL, "pull_number": -2},
    ],
)
def test_other_tasks_have_none(payload: object) -> None:
    assert make_task(payload).pull_request is None


def test_what_github_never_says_counts_as_unknown() -> None:
    odd = {**PULL, "title": 7, "body": ["x"], "author": None, "additions": "many", "deletions": -1}
    assert make_task(odd).pull_request == PullRequest("octo/hello", 2, "abc")


def test_a_claimed_task_keeps_it_whatever_becomes_of_its_payload(api: StandIn) -> None:
    api.offer(payload=PULL)
    seen: list[object] = []
    with Client(api.url, "dva_x") as client:
        client.run(
            lambda task: seen.append((task.payload, str(task.pull_request))),
            max_tasks=1,
            read_payload=lambda payload: payload["title"],
        )
    assert seen == [("Say hello", "octo/hello#2")]


def test_lines_have_their_numbers_in_the_new_file() -> None:
    file = ChangedFile.from_json({**FILE, "patch": f"{PATCH}\n@@ -40 +41,2 @@\n+x\n y\n"})
    assert [(line.change, line.number, line.text) for line in file.lines()] == [
        (" ", 1, "one"),
        ("-", None, "two"),
        ("+", 2, "2"),
        ("+", 3, "3"),
        (" ", 4, "four"),
        ("+", 41, "x"),
        (" ", 42, "y"),
    ]


@pytest.mark.parametrize("patch", [None, "", "no patch", "@@ -1 +99999999999999 @@\n+x"])
def test_what_is_no_patch_has_no_lines(patch: str | None) -> None:
    assert list(ChangedFile.from_json({**FILE, "patch": patch}).lines()) == []


def test_files_are_waited_for(api: StandIn) -> None:
    api.script(
        "pull-request",
        pull_request(files=None),
        pull_request(files=None),
        pull_request(is_truncated=True),
    )
    with Client(api.url, "dva_x") as client:
        changes = client.pull_request_files(make_task(PULL))
    assert [file.path for file in changes.files] == ["a.py"]
    assert changes.is_truncated
    assert len(api.asked("pull-request")) == 3


def test_they_are_not_waited_for_without_end(api: StandIn) -> None:
    api.script("pull-request", *[pull_request(files=None)] * 100)
    with Client(api.url, "dva_x") as client:
        with pytest.raises(Unavailable, match="not been fetched from GitHub"):
            client.pull_request_files(make_task(PULL), timeout=0.05)
        task = make_task(PULL)
        task.lease_lost.set()
        with pytest.raises(LeaseLost):
            client.pull_request_files(task)


def test_why_github_gives_none_is_the_tasks_failure(api: StandIn) -> None:
    api.script("pull-request", pull_request(files=None, failure="404 Not Found"))
    api.script("pull-request", problem(404, "not_found"))
    with Client(api.url, "dva_x") as client:
        with pytest.raises(TaskFailed, match="404 Not Found") as failed:
            client.pull_request_files(make_task(PULL))
        assert not failed.value.retryable
        with pytest.raises(NotFound):
            client.pull_request_files(make_task())


def test_what_is_answered_is_sent_with_the_lease(api: StandIn) -> None:
    api.script("pr-feedback", json_answer(messages=1), json_answer(messages=0))
    task = make_task(PULL)
    with Client(api.url, "dva_x") as client:
        comments = [ReviewComment("a.py", 3, "Why?"), ReviewComment("a.py", 3, "So?", 2)]
        assert client.review(task, "Fine", comments)
        assert not client.conclude(task, "neutral", "One question")
    sent = {"task_id": task.id, "lease_token": task.lease_token}
    first, second = api.asked("pr-feedback")
    assert first == {
        **sent,
        "review": {
            "event": "COMMENT",
            "body": "Fine",
            "comments": [
                {"path": "a.py", "line": 3, "side": "RIGHT", "body": "Why?"},
                {"path": "a.py", "line": 3, "side": "RIGHT", "body": "So?", "start_line": 2},
            ],
        },
    }
    check = {"conclusion": "neutral", "title": "One question", "summary": None}
    assert second == {**sent, "check": check}
    keys = {request.headers["Idempotency-Key"] for request in api.requests}
    assert len(keys) == 2


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"event": "SHOUT"}, "event"),
        ({"body": None}, "body"),
        ({"comments": ["a.py"]}, r"comments\[0\]"),
        ({"comments": [ReviewComment("", 1, "x")]}, r"comments\[0\].path"),
        ({"comments": [ReviewComment("a", 0, "x")]}, r"comments\[0\].line"),
        ({"comments": [ReviewComment("a", 1, "x"), ReviewComment("a", 1, "")]}, r"\[1\].body"),
        ({"comments": [ReviewComment("a", 2, "x", 3)]}, r"comments\[0\].start_line"),
        ({"comments": [ReviewComment("a", 2, "x", side="UP")]}, r"comments\[0\].side"),
    ],
)
def test_a_review_that_makes_no_sense_is_refused_before_it_is_sent(
    arguments: dict[str, Any], message: str
) -> None:
    client = Client("http://127.0.0.1:1", "dva_x")
    with pytest.raises((TypeError, ValueError), match=message):
        client.review(make_task(PULL), **{"body": "x", **arguments})
    with pytest.raises(ValueError, match="conclusion"):
        client.conclude(make_task(PULL), "fine")


def test_a_rehearsal_shows_the_patches_and_keeps_what_is_said_once() -> None:
    rehearsal = Rehearsal(patches={"a.py": PATCH}, crash_after=("after",))

    def handle(task: Task) -> int:
        (file,) = rehearsal.sdk.pull_request_files(task).files
        rehearsal.sdk.review(task, "Fine", [ReviewComment(file.path, 2, "Why?")])
        rehearsal.sdk.conclude(task, "success")
        rehearsal.sdk.step("after", effect="pure")(lambda: None)
        return file.additions

    assert rehearsal.run(handle, PULL) == 2
    assert rehearsal.attempts == 2
    [review], [check] = rehearsal.reviews, rehearsal.conclusions
    assert (review["comments"][0]["body"], check["conclusion"]) == ("Why?", "success")


def test_a_review_is_given_in_the_words_that_people_have_approved(api: StandIn) -> None:
    refused = problem_of(409, "wrong_state", action="Say this on octo/hello#2:\nreview: ...")
    api.script("pr-feedback", refused, refused, json_answer(messages=2))
    api.script("approvals", json_answer(id="1", status="PENDING"))
    task = make_task(PULL)
    with Client(api.url, "dva_x") as client:
        with pytest.raises(TaskWaits):
            client.review_if_approved(
                task, "Fine", conclusion="success", question={"summary": "A review"}
            )
        (asked,) = api.asked("approvals")
        assert asked["action"] == "Say this on octo/hello#2:\nreview: ..."
        assert (asked["subject"], asked["summary"]) == ("publish", "A review")
        # In the next attempt; here a standing grant.
        api.script("approvals", json_answer(id="1", status="APPROVED"))
        assert client.review_if_approved(make_task(PULL), "Fine", conclusion="success")
    assert all(it["approved"] and it["check"] for it in api.asked("pr-feedback"))


@pytest.mark.parametrize("decision", ["approve", "reject"])
def test_people_decide_about_a_review_word_for_word(decision: str) -> None:
    asked: list[str] = []

    def people(question: Any) -> str:
        asked.append(question["action"])
        return decision

    rehearsal = Rehearsal(people=people, crash_after=("after",))

    def handle(task: Task) -> str:
        try:
            rehearsal.sdk.review_if_approved(task, "Fine.\nBut", [ReviewComment("a.py", 2, "Why?")])
        except Conflict as refusal:
            return refusal.code
        rehearsal.sdk.step("after", effect="pure")(lambda: None)
        return "said"

    assert rehearsal.run(handle, PULL) == {"approve": "said", "reject": "not_approved"}[decision]
    assert len(rehearsal.reviews) == (decision == "approve")
    assert asked == [
        "review:\n    event: COMMENT\n    body:\n        Fine.\n        But\n    comments:\n"
        "        -\n            path: a.py\n            line: 2\n            side: RIGHT\n"
        "            body: Why?"
    ]


def test_coroutines_have_the_same() -> None:
    rehearsal = Rehearsal(patches={"a.py": PATCH})

    async def handle(task: Task) -> bool:
        changes = await rehearsal.async_sdk.pull_request_files(task)
        return await rehearsal.async_sdk.review(task, f"{len(changes.files)} file")

    assert rehearsal.run(handle, PULL) is True
