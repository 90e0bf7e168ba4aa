"""The `tool` decorator."""

from __future__ import annotations

import functools
import inspect
import json
import math
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypeVar, overload

from devart._core import arguments
from devart._core.models import Task
from devart._core.reruns import Effect, recall, reruns
from devart._core.task_in_hand import task_in_hand
from devart._logs.append import TaskLogs
from devart._steps.durable import _EFFECTS, EFFECTS_EXPLAINED
from devart._tools.call import ToolCall
from devart._tools.permit import Permit
from devart._tools.rerun_call import RerunCall
from devart._tools.signatures import signature_of, wrapping
from devart._tools.values import Values

_F = TypeVar("_F", bound=Callable[..., Any])
_MARK = "_devart_tool"


class Tools:
    """Function tools. A part of `Client` and `AsyncAgentSDK`."""

    def _blocking_client(self) -> TaskLogs:
        raise NotImplementedError

    @overload
    def tool(
        self,
        function: _F,
        *,
        effect: str | None = ...,
        approval: bool | Callable[..., bool] = ...,
        name: str | None = ...,
        task: Task[Any] | None = ...,
        on_reject: str | None = ...,
        wait: float = ...,
        replay: bool = ...,
        approver: str | None = ...,
        untrusted: bool = ...,
        no_effect_errors: Iterable[type[Exception]] = ...,
        question: Callable[..., str] | None = ...,
        workspace: bool = ...,
        identified_by: Iterable[str] = ...,
    ) -> _F: ...

    @overload
    def tool(
        self,
        *,
        effect: str | None = ...,
        approval: bool | Callable[..., bool] = ...,
        name: str | None = ...,
        task: Task[Any] | None = ...,
        on_reject: str | None = ...,
        wait: float = ...,
        replay: bool = ...,
        approver: str | None = ...,
        untrusted: bool = ...,
        no_effect_errors: Iterable[type[Exception]] = ...,
        question: Callable[..., str] | None = ...,
        workspace: bool = ...,
        identified_by: Iterable[str] = ...,
    ) -> Callable[[_F], _F]: ...

    def tool(  # noqa: PLR0913 - keyword options
        self,
        function: Callable[..., Any] | None = None,
        *,
        effect: str | None = None,
        approval: bool | Callable[..., bool] = False,
        name: str | None = None,
        task: Task[Any] | None = None,
        on_reject: str | None = None,
        wait: float = 0,
        replay: bool = True,
        approver: str | None = None,
        untrusted: bool = False,
        no_effect_errors: Iterable[type[Exception]] = (),
        question: Callable[..., str] | None = None,
        workspace: bool = True,
        identified_by: Iterable[str] = (),
    ) -> Any:
        """Wrap a tool so that its calls are recorded, and replayed in later attempts.

        Put it below your framework's decorator::

            @function_tool
            @sdk.tool(approval=True)
            def send_email(to: str, text: str) -> str: ...

        Outside a task the function just runs, unless the call needs approval.

        Args:
            function: a plain or async function. Its signature and docstring are kept.
            effect: `pure` if the tool only reads, `idempotent` if running it twice does no harm, or
                `once` if it must not be repeated. Required, unless the tool has `approval`.
            approval: whether a call needs approval, or a plain function that takes some of the
                tool's arguments by name and decides. Either implies `effect="once"`.
            name: up to 128 characters without slashes or spaces; None for the function's name.
            task: None for the task that is current at each call.
            on_reject: what a call does if it is rejected or denied, or its request expires.
                `raise` raises `ToolRejected`, and `return` returns an error message for the model.
                None returns it if a model's response asked for this tool by name, through the
                gateway, and otherwise raises.
            wait: seconds, up to a day, for which a call keeps the lease and waits for its approval
                before the task is suspended.
            replay: False runs the tool in every attempt, for a tool that only reads, or that
                changes state which cannot be stored.
            approver: `customer` asks the task's customer for the approval; None asks a supervisor.
            untrusted: whether its results are untrusted input, such as web pages or email. After
                one, the task's `once` calls need approval.
            no_effect_errors: classes of error that mean that the tool did nothing, as `NoEffect`
                does, so that a `once` tool can be called again without asking a user. Subclasses
                count, and so does the client's list.
            question: with `approver`, a plain function that takes some of the tool's arguments by
                name and returns the text that the customer confirms. It is cut at 300 characters.
            workspace: False for a tool that does not depend on a workspace's files. Its calls and
                approvals then stay valid if the files differ. Its changes are still recorded.
            identified_by: the arguments that identify the effect of a `once` tool, such as
                `["invoice"]` or `["payment.invoice"]`. Nobody is asked whether a call repeats an
                earlier one that had other values there.

        Raises:
            TypeError, ValueError: an argument is invalid.
        """
        if effect is not None and effect not in _EFFECTS:
            raise ValueError(f"effect must be one of {', '.join(sorted(_EFFECTS))}")
        if not (isinstance(approval, bool) or callable(approval)) or _is_async(approval):
            raise TypeError("approval must be True, False or a plain function")
        if on_reject not in (None, "return", "raise"):
            raise ValueError("on_reject must be return or raise")
        if isinstance(wait, bool) or not isinstance(wait, (int, float)) or not 0 <= wait <= 86_400:
            raise ValueError("wait must be from 0 to 86400 seconds")
        if not arguments.flag("replay", replay) and (approval or effect == "once"):
            raise ValueError('replay must be True for a tool with approval or effect="once"')
        if approver not in (None, "customer"):
            raise ValueError('approver must be "customer" or None')
        if approver and not approval:
            raise ValueError("approver needs approval=True, or a function as approval")
        if (question is not None and not (approver and callable(question))) or _is_async(question):
            raise TypeError("question must be a plain function, and needs approver")
        arguments.flag("untrusted", untrusted)
        arguments.flag("workspace", workspace)
        no_effect_errors = arguments.error_classes("no_effect_errors", no_effect_errors)
        identified_by = arguments.names("identified_by", identified_by)
        if function is None:
            return functools.partial(
                self.tool,
                effect=effect,
                approval=approval,
                name=name,
                task=task,
                on_reject=on_reject,
                wait=wait,
                replay=replay,
                approver=approver,
                untrusted=untrusted,
                no_effect_errors=no_effect_errors,
                question=question,
                workspace=workspace,
                identified_by=identified_by,
            )
        return _Tool(
            self._blocking_client(),
            function,
            name,
            "once" if approval else effect,
            approval,
            task,
            on_reject=on_reject,
            wait=math.ceil(wait),
            replay=replay,
            approver=approver,
            untrusted=untrusted,
            no_effect_errors=no_effect_errors,
            question=question,
            workspace=workspace,
            identified_by=identified_by,
        ).wrapper()


class _Tool:
    def __init__(  # noqa: PLR0913 - the options of `tool`
        self,
        client: TaskLogs,
        function: Callable[..., Any],
        name: str | None,
        effect: str | None,
        approval: bool | Callable[..., bool],
        task: Task[Any] | None,
        *,
        on_reject: str | None,
        wait: int,
        replay: bool,
        approver: str | None,
        untrusted: bool,
        no_effect_errors: tuple[type[Exception], ...],
        question: Callable[..., str] | None,
        workspace: bool,
        identified_by: list[str],
    ) -> None:
        if not callable(function):
            raise TypeError(
                f"tool() takes a function, not a {type(function).__name__}: put @sdk.tool below "
                "the framework's decorator, and pass a name as name="
            )
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("a tool must return its result: generators cannot be replayed")
        self._name = getattr(function, "__name__", "<lambda>") if name is None else name
        if self._name == "<lambda>":
            raise ValueError("this function has no name: pass name=")
        if not re.fullmatch(r"[^\s/]{1,128}", arguments.text("name", self._name)):
            raise ValueError("name must have 1 to 128 characters and no slash or space")
        if effect is None:
            raise TypeError(
                f'tool {self._name} must state its effect, as in @sdk.tool(effect="once"): '
                f"{EFFECTS_EXPLAINED}. approval=True implies once"
            )
        _check_identifying(function, identified_by)
        self._identified_by = identified_by
        self._client = client
        self._function = function
        self._effect = effect
        self._approval = approval
        self._approver = approver
        self._untrusted = untrusted
        self._question = question
        self._task = task
        self._on_reject = on_reject
        self._no_effect_errors = no_effect_errors
        self._permit = functools.partial(
            Permit, client, wait=wait, replay=replay, workspace=workspace
        )
        self._values = Values(client, function)

    def wrapper(self) -> Callable[..., Any]:
        def plain(*args: Any, **kwargs: Any) -> Any:
            work = functools.partial(self._function, *args, **kwargs)
            call = self._prepare(args, kwargs)
            return work() if call is None else call.run(work)

        async def awaited(*args: Any, **kwargs: Any) -> Any:
            work = functools.partial(self._function, *args, **kwargs)
            call = self._prepare(args, kwargs)
            return await (work() if call is None else call.run_async(work, self._client._in_thread))

        wrapper = wrapping(self._function, awaited if _is_async(self._function) else plain)
        vars(wrapper)[_MARK] = True
        return wrapper

    def _prepare(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> ToolCall | None:
        """Return the call to record, or None outside a task."""
        asks = self._needs_approval(args, kwargs)
        task = self._task or task_in_hand()
        if task is not None:
            texts, injected = self._values.arguments(args, kwargs)
            request = {
                "tool": self._name,
                **texts,
                "effect": self._effect,
                "approval": asks,
            }
            if asks and self._approver:
                request["approver"] = self._approver
            if asks and self._question:
                question = self._with_arguments(self._question, args, kwargs)
                request["question"] = arguments.text("the tool's question", question)
            if self._untrusted:
                request["untrusted"] = True
            if self._identified_by:
                request["identified_by"] = self._identified_by
            kind = RerunCall if reruns.get() else ToolCall
            call = recall(
                ("tool", self._name, texts["arguments"]),
                lambda: kind(
                    self._permit(task, request),
                    self._values,
                    self._function,
                    injected,
                    on_reject=self._on_reject,
                    volatile=self._client._volatile,
                    no_effect_errors=self._no_effect_errors + self._client._no_effect_errors,
                ),
                self._effect_of(texts["arguments"]) if kind is RerunCall else None,
            )
            if isinstance(call, RerunCall):
                call.check_owner(injected.owner)
                call.follow_state(self._function, injected.owner)
            return call
        if self._client._is_consuming():
            raise RuntimeError(
                f"tool {self._name} was called in a thread that has no current task: wrap it "
                "inside the handler with sdk.tool(function, task=task)"
            )
        if asks:
            raise RuntimeError(
                f"tool {self._name} needs approval, so it runs only in a task: pass task=, or "
                "test it with devart.testing.Rehearsal"
            )
        return None

    def _effect_of(self, text: str) -> Effect | None:
        def value_at(path: str) -> str:
            value = json.loads(text)
            for name in path.split("."):
                if isinstance(value, list):
                    value = {str(index): it for index, it in enumerate(value)}
                value = value.get(name) if isinstance(value, dict) else None
            return str(value)

        identity = tuple(map(value_at, self._identified_by))
        return Effect(self._name, identity) if self._effect == "once" else None

    def _needs_approval(self, args: tuple[Any, ...], kwargs: Mapping[str, Any]) -> bool:
        if not callable(self._approval):
            return self._approval
        return bool(self._with_arguments(self._approval, args, kwargs))

    def _with_arguments(
        self, function: Callable[..., object], args: tuple[Any, ...], kwargs: Mapping[str, Any]
    ) -> object:
        """Call a function with those of the tool's arguments that it takes."""
        named = self._values.by_name(args, kwargs)
        wanted = signature_of(function).parameters
        if any(parameter.kind is parameter.VAR_KEYWORD for parameter in wanted.values()):
            return function(**named)
        return function(**{name: named[name] for name in wanted if name in named})


def is_wrapped(function: object) -> bool:
    """Return whether a function is the result of `tool`, or a decorator's wrapper of one."""
    return hasattr(function, _MARK)


def _check_identifying(function: Callable[..., Any], paths: list[str]) -> None:
    for path in paths:
        parameters = signature_of(function).parameters
        takes_any = any(it.kind is it.VAR_KEYWORD for it in parameters.values())
        if not (takes_any or path.partition(".")[0] in parameters):
            raise ValueError(f"identified_by names {path}, which is not an argument of the tool")


def _is_async(function: object) -> bool:
    return inspect.iscoroutinefunction(function) or (
        callable(function) and inspect.iscoroutinefunction(type(function).__call__)
    )
