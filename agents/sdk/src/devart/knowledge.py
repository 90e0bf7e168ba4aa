"""Looking things up, and adding what others should find."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, cast

from devart._core import arguments
from devart._core.floats import with_floats
from devart._core.json_form import marked
from devart._transport.calls import Calls

_MAX_RESULTS = 200


@dataclass(frozen=True)
class Passage:
    """A search result: a part of a document.

    Attributes:
        id: the passage's UUID.
        document_id: the document's UUID.
        title: the document's title.
        headings: the headings above the passage, outermost first.
        content: the text.
        source: the document's path or URL.
        metadata: the document's metadata.
        trust: `internal`, or `external` for untrusted input.
        score: its relevance; higher is better.
        embedding_model: the model of the semantic search; None for a keyword-only search.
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
            metadata=with_floats(answer["metadata"]),
            trust=answer["trust"],
            score=float(answer["score"]),
            embedding_model=answer.get("embedding_model"),
        )


class Knowledge(Calls):
    """The knowledge base. A part of `Client`."""

    def search_knowledge(
        self, query: str, max_results: int = 10, *, metadata: Mapping[str, Any] | None = None
    ) -> list[Passage]:
        """Return the most relevant passages, by keyword and semantic search.

        Args:
            query: 1 to 2,000 characters.
            max_results: 1 to 200.
            metadata: search only documents whose metadata contains this.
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
        """Add a document, or replace the one with the same source, and return its id.

        Keyword search finds it at once, semantic search once it is embedded. This needs a
        supervisor's token or a service account's key (`dvs_...`) with the scope `knowledge`.

        Args:
            title: 1 to 500 characters.
            content: text or Markdown, up to 1 MiB.
            metadata: JSON that searches can filter by, up to 16 KiB.
            source: its path or URL. Without one, adding the same title and content has no effect.
            trust: `external` for untrusted input.

        Raises:
            Forbidden: the key is an agent's, or lacks the scope.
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
