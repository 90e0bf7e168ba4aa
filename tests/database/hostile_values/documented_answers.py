"""Asks the API what its OpenAPI document allows, and what it does not, as everybody.

Standard input says where the document is, who asks, and what there is to ask about; the argument
is the number to draw by. Prints each answer that is not as documented, and ends with 1 if there is
one.
"""

from __future__ import annotations

import json
import random
import sys
import time
from contextlib import suppress
from typing import Any

import hypothesis
import requests
import schemathesis
from hypothesis import HealthCheck, Phase
from hypothesis.errors import Unsatisfiable
from schemathesis import APIOperation, Case, GenerationMode
from schemathesis.core.failures import FailureGroup
from schemathesis.core.parameters import ParameterLocation

Operation = APIOperation[Any, Any, Any, Any]

# For each operation; everybody sends each of them.
_CASES: dict[GenerationMode, int] = {GenerationMode.POSITIVE: 4, GenerationMode.NEGATIVE: 1}

# For what is asked beyond once of each operation by each caller.
_SECONDS = 30

_CONFIGURATION = {
    # Whoever asks shows a credential of their own.
    "generation": {"with-security-parameters": False},
    "checks": {
        # No schema says which members go together, and that what they name must be there.
        "positive_data_acceptance": {"enabled": False},
        # It takes away credentials that it drew, not those that are sent here. The table of
        # api_permissions asks as nobody.
        "ignored_auth": {"enabled": False},
    },
}

# An archive is drawn as any bytes are.
schemathesis.serializer.alias("application/x-tar", "application/octet-stream")


def cases(operation: Operation, mode: GenerationMode, seed: int) -> list[Case[Any]]:
    """Draw what an operation is asked."""
    drawn: list[Case[Any]] = []

    @hypothesis.seed(seed)
    @hypothesis.settings(
        max_examples=_CASES[mode],
        database=None,
        deadline=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    @hypothesis.given(operation.as_strategy(generation_mode=mode))
    def draw(case: Case[Any]) -> None:
        drawn.append(case)

    # What takes nothing can be given nothing wrong.
    with suppress(Unsatisfiable):
        draw()
    return drawn


def name_things(case: Case[Any], things: dict[str, Any]) -> None:
    """Put what is there in the place of what was drawn, but not of what is wrong on purpose."""
    for location, drawn in (
        (ParameterLocation.PATH, case.path_parameters),
        (ParameterLocation.BODY, case.body),
    ):
        is_wrong = case.meta is not None and case.meta.is_negative_at(location)
        if isinstance(drawn, dict) and not is_wrong:
            drawn.update({name: things[name] for name in drawn if name in things})
    # A valid wait can outlast the client's timeout.
    if case.query and str(case.query.get("wait_seconds")) in map(str, range(2, 31)):
        case.query["wait_seconds"] = 1


def faults(case: Case[Any], credential: dict[str, str], session: requests.Session) -> list[str]:
    """Send a request, and return how its answer breaks the document."""
    try:
        case.call_and_validate(headers=credential, session=session)
    except FailureGroup as group:
        return [f"{case.operation.label}: {failure}" for failure in group.exceptions]
    return []


Question = tuple[Case[Any], str]


def in_turns(questions: list[Question]) -> tuple[list[Question], list[Question], list[Question]]:
    """Divide them into what is asked in any case, what if there is time, and what at the end.

    In any case: each operation, once by each caller.
    """
    first: dict[tuple[str, str], Question] = {}
    others = []
    for question in questions:
        pair = (question[0].operation.label, question[1])
        if first.setdefault(pair, question) is not question:
            others.append(question)
    # Whoever stops or pauses work, or signs out, leaves less to ask about.
    last = ("/stop", "/pause", "/logout")
    is_last = [question[0].operation.path.endswith(last) for question in first.values()]
    begin = [question for question, ends in zip(first.values(), is_last, strict=True) if not ends]
    end = [question for question, ends in zip(first.values(), is_last, strict=True) if ends]
    return begin, [it for it in others if not it[0].operation.path.endswith(last)], end


def main() -> None:
    """Ask everybody's questions, and more until the time is up."""
    world, seed = json.load(sys.stdin), int(sys.argv[1])
    configuration = schemathesis.Config.from_dict(_CONFIGURATION)
    schema = schemathesis.openapi.from_url(world["document"], config=configuration)
    operations = [schema[path][method] for path in schema for method in schema[path]]
    drawn = [case for it in operations for mode in _CASES for case in cases(it, mode, seed)]
    questions = [(case, caller) for case in drawn for caller in world["callers"]]
    random.Random(seed).shuffle(questions)
    begin, others, end = in_turns(questions)
    session = requests.Session()
    # The environment may name a proxy.
    session.trust_env = False
    found: dict[str, str] = {}
    sent = 0

    def ask(case: Case[Any], caller: str) -> None:
        nonlocal sent
        things = world["things"][case.operation.label]
        name_things(case, things[sent % len(things)])
        for fault in faults(case, world["callers"][caller], session):
            found.setdefault(fault, f"{caller}: {case.as_curl_command()}")
        sent += 1

    time_is_up = time.monotonic() + _SECONDS
    for question in begin:
        ask(*question)
    for question in others:
        if time.monotonic() > time_is_up:
            break
        ask(*question)
    for question in end:
        ask(*question)
    print(f"{sent} of {len(questions)} requests to {len(operations)} operations sent")
    for fault, example in found.items():
        print(f"\n{fault}\n{example}")
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
