"""Running LangChain, LangGraph and deepagents in a task. It needs the extra `devart[langchain]`."""

from devart.langchain._graphs import ainvoke, invoke
from devart.langchain._middleware import RecordTools

__all__ = ["RecordTools", "ainvoke", "invoke"]
