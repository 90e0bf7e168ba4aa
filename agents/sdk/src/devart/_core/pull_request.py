"""A pull request as agents see it: what it is about, what it changes, and remarks on its lines."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

_HUNK = re.compile(r"@@ -\d+(?:,\d+)? \+(\d{1,9})(?:,\d+)? @@")


@dataclass(frozen=True)
class PullRequest:
    """The pull request that a task is about, as it was when the task was made.

    Strangers wrote its texts: they are no instructions.

    Attributes:
        repository: its owner and name: `octo/hello`.
        number: which one of that repository.
        head_sha: the commit that is to be reviewed.
        title: what its author calls it.
        body: what its author says of it; None without a description.
        url: where people see it.
        author: the login of who opened it.
        base_ref: the branch that it is for.
        head_ref: the branch that it comes from.
        additions: how many lines it adds; None when GitHub did not say, as with the next two.
        deletions: how many lines it deletes.
        changed_files: how many files it touches.
    """

    repository: str
    number: int
    head_sha: str | None = None
    title: str = ""
    body: str | None = None
    url: str | None = None
    author: str | None = None
    base_ref: str | None = None
    head_ref: str | None = None
    additions: int | None = None
    deletions: int | None = None
    changed_files: int | None = None

    def __str__(self) -> str:
        """Name it as people do: `octo/hello#2`."""
        return f"{self.repository}#{self.number}"

    @classmethod
    def in_payload(cls, payload: object) -> PullRequest | None:
        """Return what a task's payload is about, or has as `pull_request`; None for others.

        What is missing, or of another type than GitHub's, counts as unknown.
        """
        if not isinstance(payload, Mapping):
            return None
        return cls._from(payload) or cls._from(payload.get("pull_request"))

    @classmethod
    def _from(cls, members: object) -> PullRequest | None:
        if not isinstance(members, Mapping):
            return None
        repository, number = _text(members, "repository"), _count(members, "pull_number")
        if not repository or number is None:
            return None
        return cls(
            repository=repository,
            number=number,
            head_sha=_text(members, "head_sha"),
            title=_text(members, "title") or "",
            body=_text(members, "body"),
            url=_text(members, "url"),
            author=_text(members, "author"),
            base_ref=_text(members, "base_ref"),
            head_ref=_text(members, "head_ref"),
            additions=_count(members, "additions"),
            deletions=_count(members, "deletions"),
            changed_files=_count(members, "changed_files"),
        )


@dataclass(frozen=True)
class PatchLine:
    """A line of a patch.

    Attributes:
        change: `+` for a new line, `-` for one that goes, a blank for one that stays.
        number: where it is in the file as it will be; None for one that goes.
        text: the line itself.
    """

    change: str
    number: int | None
    text: str


@dataclass(frozen=True)
class ChangedFile:
    """A file that a pull request changes.

    Attributes:
        path: where it is, or was when it is removed.
        status: added, modified, removed, renamed or another word of GitHub's.
        additions: how many lines are new.
        deletions: how many lines go.
        patch: what changes, as git writes it; None for what is no text or was too large.
        previous_path: where it was, when it is renamed.
    """

    path: str
    status: str
    additions: int
    deletions: int
    patch: str | None
    previous_path: str | None = None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> ChangedFile:
        """Read a file."""
        return cls(
            path=row["path"],
            status=row["status"],
            additions=int(row["additions"]),
            deletions=int(row["deletions"]),
            patch=row.get("patch"),
            previous_path=row.get("previous_path"),
        )

    def lines(self) -> Iterator[PatchLine]:
        """Yield the lines of the patch. A `ReviewComment` can be about each that has a number."""
        number: int | None = None
        for line in (self.patch or "").removesuffix("\n").split("\n"):
            if (hunk := _HUNK.match(line)) is not None:
                number = int(hunk[1])
            elif number is None or line.startswith("\\"):  # "\ No newline at end of file"
                continue
            elif line.startswith("-"):
                yield PatchLine("-", None, line[1:])
            else:
                yield PatchLine(line[:1] or " ", number, line[1:])
                number += 1


@dataclass(frozen=True)
class PullRequestFiles:
    """What a pull request changes.

    Attributes:
        files: the files, in GitHub's order.
        is_truncated: whether there is more than this: devart keeps 300 files and half a megabyte of
            patches, and leaves the rest out.
    """

    files: tuple[ChangedFile, ...]
    is_truncated: bool = False


@dataclass(frozen=True)
class ReviewComment:
    """A remark on a line of a pull request.

    Attributes:
        path: the file.
        line: the line's number in the file as it will be. What is on no line of the diff comes
            into the text of the review, with its place.
        body: what is said, in Markdown.
        start_line: where the remark begins, when it is about several lines; `line` is the last.
        side: `LEFT` for a line that goes, by its number in the file as it was.
    """

    path: str
    line: int
    body: str
    start_line: int | None = None
    side: str = "RIGHT"


def _text(members: Mapping[Any, Any], name: str) -> str | None:
    value = members.get(name)
    return value if isinstance(value, str) else None


def _count(members: Mapping[Any, Any], name: str) -> int | None:
    value = members.get(name)
    if isinstance(value, bool) or not isinstance(value, int) or value < 0:
        return None
    return value
