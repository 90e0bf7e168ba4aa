"""A pull request as agents see it: what it is about, what it changes, and remarks on its lines."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

_HUNK = re.compile(r"@@ -\d+(?:,\d+)? \+(\d{1,9})(?:,\d+)? @@")


@dataclass(frozen=True)
class PullRequest:
    """A task's pull request, as it was when the task was created. Its texts are untrusted input.

    Attributes:
        repository: owner and name, such as `octo/hello`.
        number: its number in the repository.
        head_sha: the commit to review.
        title: its title.
        body: its description, if any.
        url: its page on GitHub.
        author: the author's login.
        base_ref: the target branch.
        head_ref: the source branch.
        additions: lines added, if known.
        deletions: lines deleted, if known.
        changed_files: files changed, if known.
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
        """Parse a payload or its `pull_request` member; return None if it is no pull request."""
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
        change: `+` for an added line, `-` for a deleted one, a space for context.
        number: its number in the new file; None for a deleted line.
        text: the line's text.
    """

    change: str
    number: int | None
    text: str


@dataclass(frozen=True)
class ChangedFile:
    """A file that a pull request changes.

    Attributes:
        path: its path.
        status: GitHub's status, such as added, modified, removed or renamed.
        additions: lines added.
        deletions: lines deleted.
        patch: the diff; None for a binary or very large file.
        previous_path: its old path, if it was renamed.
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
    """The files that a pull request changes.

    Attributes:
        files: the files, in GitHub's order.
        is_truncated: whether some are missing: devart stores 300 files and 0.5 MB of patches.
    """

    files: tuple[ChangedFile, ...]
    is_truncated: bool = False


@dataclass(frozen=True)
class ReviewComment:
    """A review comment on a line of a pull request.

    Attributes:
        path: the file.
        line: the line's number in the new file. A comment outside the diff is moved into the
            review's body.
        body: the comment, in Markdown.
        start_line: the first line, if the comment covers several; `line` is the last.
        side: `LEFT` for a deleted line, numbered as in the old file.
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
