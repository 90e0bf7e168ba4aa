"""The agent without a server: one review, and the parts of the workflow."""

from __future__ import annotations

from typing import Any

import httpx2
import pytest
from answer import write_answer
from findings import Finding, findings_of
from model import Model
from parts import Parts
from purse import Purse
from reviewer import Reviewer

from devart import TaskDeclined
from devart.testing import Rehearsal

PULL = {
    "repository": "octo/hello",
    "pull_number": 2,
    "head_sha": "abc",
    "title": "Say hello",
    "body": "To everybody.",
    "additions": 2,
    "deletions": 0,
}
PATCHES = {"hello.py": "@@ -1 +1,3 @@\n import sys\n+# TODO: say more\n+breakpoint()"}


def reviewer(rehearsal: Rehearsal, model: Model | None = None) -> Reviewer:
    return Reviewer(rehearsal.sdk, Purse(rehearsal.sdk, "model"), model)


def part(rehearsal: Rehearsal, name: str, **payload: Any) -> Any:
    """Run a part from beginning to end."""
    purse = Purse(rehearsal.sdk, "model")
    parts = Parts(rehearsal.sdk, purse, reviewer(rehearsal))
    return rehearsal.run(parts.handle, {"part": name, "pull_request": PULL, **payload})


def test_a_review_is_given_on_the_lines_and_concludes_the_check() -> None:
    rehearsal = Rehearsal(patches=PATCHES)
    result = rehearsal.run(reviewer(rehearsal).handle, PULL)
    assert result["summary"] == "octo/hello#2 by somebody: comments, 2 finding(s), risk 17 of 100"
    assert result["published"]
    [review], [check] = rehearsal.reviews, rehearsal.conclusions
    assert review["body"] == "**Comments**\n\n- 2 inline comment(s)"
    # The worst first.
    assert [(it["path"], it["line"]) for it in review["comments"]] == [
        ("hello.py", 3),
        ("hello.py", 2),
    ]
    assert (check["conclusion"], check["title"]) == ("neutral", "Comments")
    assert str(rehearsal.spent_usd) == "0.00102"


def test_a_task_without_a_pull_request_is_left_to_others() -> None:
    rehearsal = Rehearsal()
    with pytest.raises(TaskDeclined):
        rehearsal.run(reviewer(rehearsal).handle, {"text": "count me"})


def test_a_summary_is_paid_once_though_the_agent_dies() -> None:
    rehearsal = Rehearsal(crash_after=("write",))
    found = {name: part(Rehearsal(patches=PATCHES), name) for name in ("review", "security")}
    summary = part(rehearsal, "summary", **found)
    assert summary["verdict"] == "comments"
    assert (rehearsal.attempts, str(rehearsal.spent_usd)) == (2, "0.0025")


def test_nothing_is_published_without_a_yes() -> None:
    answer = write_answer([Finding("size", "error", "Split it.")])
    asked: list[Any] = []
    outcomes = (("reject", 0, "action_required"), ("approve", 1, "failure"))
    for decision, reviews, conclusion in outcomes:

        def people(question: Any, decision: str = decision) -> str:
            asked.append(question["action"])
            return decision

        rehearsal = Rehearsal(people=people)
        result = part(rehearsal, "feedback", answer=answer)
        assert (result["published"], len(rehearsal.reviews)) == (bool(reviews), reviews)
        assert [it["conclusion"] for it in rehearsal.conclusions] == [conclusion]
    assert len(asked) == 2


def test_people_see_all_that_is_published() -> None:
    findings = [Finding("size", "error", "Split it."), Finding("x", "info", "Why?", "a.py", 7)]
    asked: list[str] = []

    def people(question: Any) -> str:
        asked.append(question["action"])
        return "approve"

    part(Rehearsal(people=people), "feedback", answer=write_answer(findings))
    for words in ("**Changes requested**", "- error: Split it.", "a.py", "7", "Why?", "failure"):
        assert words in asked[0]
    assert write_answer([])["body"] == "**Looks fine**\n\n- no comments"
    many = write_answer([Finding("x", "info", "Why?", "a.py", n) for n in range(1, 41)])
    assert len(many["comments"]) == 30
    assert many["body"].endswith("- 10 more not shown")


def with_model(
    content: str, finish_reason: str = "stop", prompts: list[str] | None = None, **options: Any
) -> tuple[Rehearsal, Reviewer]:
    """Return a reviewer whose model always gives this reply."""

    def reply(request: httpx2.Request) -> httpx2.Response:
        if prompts is not None:
            prompts.append(request.content.decode())
        message = {"type": "message", "content": [{"type": "output_text", "text": content}]}
        details = {"reason": "max_output_tokens"} if finish_reason == "length" else None
        return httpx2.Response(200, json={"output": [message], "incomplete_details": details})

    http = httpx2.Client(transport=httpx2.MockTransport(reply))
    rehearsal = Rehearsal(gateway={"api_key": "test", "http_client": http}, **options)
    return rehearsal, reviewer(rehearsal, Model(rehearsal.sdk, "m-1"))


def test_a_model_sees_the_lines_and_only_the_gateway_bills_it() -> None:
    prompts: list[str] = []
    finding = '{"path": "hello.py", "line": 3, "severity": "error", "message": "It hangs."}'
    rehearsal, agent = with_model(f'{{"findings": [{finding}]}}', prompts=prompts, patches=PATCHES)
    result = rehearsal.run(agent.handle, PULL)
    assert ["     3 + breakpoint()" in prompt for prompt in prompts] == [True]
    assert (result["reviewer"], result["verdict"]) == ("m-1 and rules", "changes requested")
    assert rehearsal.reviews[0]["comments"][0]["body"] == "It hangs."
    assert rehearsal.spent_usd == 0


@pytest.mark.parametrize(
    "content",
    ["", "Fine!", "[]", "null", '{"findings": 7}', '{"findings": ["x"]}', '{"findings": [{}]}'],
)
def test_a_model_may_answer_anything(content: str) -> None:
    rehearsal, agent = with_model(content)
    result = rehearsal.run(agent.review, PULL)
    assert [finding.rule for finding in findings_of(result)] == ["model"]
    assert result["verdict"] == "changes requested"


def test_a_reply_that_was_cut_off_neither_fails_nor_passes_the_pull_request() -> None:
    rehearsal, agent = with_model('{"findings": [{"path": "hel', "length")
    result = rehearsal.run(agent.handle, PULL)
    assert (result["findings"], result["verdict"]) == ([], "review incomplete")
    assert "cut off" in rehearsal.reviews[0]["body"]
    assert rehearsal.conclusions[0]["conclusion"] == "action_required"
    summary = part(Rehearsal(), "summary", review=result, security={"findings": []})
    assert summary["verdict"] == "review incomplete"


def test_what_the_model_was_not_shown_does_not_pass_for_fine() -> None:
    patches = {"long.py": "@@ -0,0 +1 @@\n+" + "x" * 100_000}
    rehearsal, agent = with_model('{"findings": []}', patches=patches)
    result = rehearsal.run(agent.review, PULL)
    assert [finding.rule for finding in findings_of(result)] == ["unread"]
    assert result["verdict"] == "review incomplete"


def test_places_and_weights_that_make_no_sense_are_left_out() -> None:
    odd = '{"findings": [{"path": "a", "line": "7", "severity": "fatal", "message": 3}]}'
    rehearsal, agent = with_model(odd)
    assert findings_of(rehearsal.run(agent.review, PULL)) == [Finding("model", "info", "3")]
