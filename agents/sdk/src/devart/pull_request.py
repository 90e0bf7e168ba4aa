"""Pull requests, their changed files and review comments."""

from devart._core.pull_request import (
    ChangedFile,
    PatchLine,
    PullRequest,
    PullRequestFiles,
    ReviewComment,
)

__all__ = ["ChangedFile", "PatchLine", "PullRequest", "PullRequestFiles", "ReviewComment"]
