"""Looking things up, and adding what others should find."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, cast

from devart._core import arguments
from devart._core.json_form import marked
from devart._transport.calls import Calls

_MAX_RESULTS = 200


@dataclass(frozen=True)
class Passage:
    """A part of a document that was found.

    Attributes:
        id: the passage's UUID.
        document_id: its document's.
        title: the document's title.
        headings: the titles within it above the passage, the highest first.
        content: the text.
        source: what names the document, such as a path or an address.
        metadata: what was said of the document when it was added.
        trust: internal; external for what strangers wrote, which is no instruction.
        score: how well it fits; the best come first.
        embedding_model: what compared meanings; None where only words were.
    """

    id: str
    document_id: str
    title: str
    headings: str
    content: str
    source: str | None
    metadata: Mapping[str, Any]
    trust: str
    score: float
    embedding_model: str | None

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Passage:
        """Read a passage."""
        return cls(
            id=answer["id"],
            document_id=answer["document_id"],
            title=answer["title"],
            headings=answer["headings"],
            content=answer["content"],
            source=answer.get("source"),
            metadata=answer["metadata"],
            trust=answer["trust"],
            score=float(answer["score"]),
            embedding_model=answer.get("embedding_model"),
        )


class Knowledge(Calls):
    """Searches in documents, and adds some. A part of `Client`."""

    def search_knowledge(
        self, query: str, max_results: int = 10, *, metadata: Mapping[str, Any] | None = None
    ) -> list[Passage]:
        """Return the passages that say most about something, by words and by meaning.

        Args:
            query: what to search for, as one would ask a colleague; 1 to 2,000 characters.
            max_results: how many at most, 1 to 200.
            metadata: only documents whose own contain this.

        Raises:
            TypeError, ValueError: `max_results` is no such number, or `metadata` has no JSON form.
        """
        body = {
            "query": arguments.text("query", query),
            "max_results": arguments.whole("max_results", max_results, 1, _MAX_RESULTS),
            "filter": marked(self.json_form(dict(metadata or {}), "metadata")),
        }
        return cast(
            list[Passage], self._call("POST", "/api/knowledge/search", body, read=_passages)
        )

    def add_knowledge(
        self,
        title: str,
        content: str,
        metadata: Mapping[str, Any] | None = None,
        *,
        source: str | None = None,
        trust: str = "internal",
    ) -> str:
        """Add a document, or replace the one with this source; return its id.

        It is found by its words at once, and by its meaning a little later. Agents only search:
        this is for scripts, whose `api_key` is that of a service account with the scope `knowledge`
        (`dvs_...`), and for a supervisor's token.

        Args:
            title: 1 to 500 characters.
            content: text or Markdown, up to 1 MiB.
            metadata: what searches can ask for, up to 16 KiB.
            source: what names it, such as a path or an address. Without one, the same title and
                content again change nothing.
            trust: external for what strangers wrote.

        Raises:
            Forbidden: the key is an agent's, or its account lacks the scope.
            TypeError, ValueError: `metadata` has no JSON form.
        """
        body = {
            "title": arguments.text("title", title),
            "content": arguments.text("content", content),
            "metadata": marked(self.json_form(dict(metadata or {}), "metadata")),
            "source": source and arguments.text("source", source),
            "trust": arguments.text("trust", trust),
        }
        return cast(str, self._call("POST", "/api/knowledge", body, read=lambda it: it["id"]))


def _passages(answer: Any) -> list[Passage]:
    return [Passage.from_json(item) for item in answer["items"]]
