"""devart: the Python SDK for agents, and for the applications that use them (`Devart`).

A whole agent::

    from devart import AgentSDK, Task

    def handle(task: Task) -> dict[str, object]:
        return {"summary": f"did {task.title}"}

    with AgentSDK("http://127.0.0.1:8080", "dva_...", rabbitmq_url=None) as sdk:
        sdk.start_consuming(handle)
"""

from devart._application.async_client import AsyncDevart, AsyncTaskHandle
from devart._application.client import Devart
from devart._application.connections import Connection, Connections
from devart._application.events import Question, StreamEvent
from devart._application.tasks import TaskHandle, Tasks
from devart._application.workflows import WorkflowRun, Workflows
from devart._core.errors import (
    BudgetRefused,
    Conflict,
    DevartError,
    Forbidden,
    InvalidArgument,
    LeaseLost,
    NoEffect,
    NoResult,
    NotFound,
    ServerError,
    StepRefused,
    TaskDeclined,
    TaskFailed,
    TaskStopped,
    TaskWaits,
    ToolError,
    ToolRejected,
    TooMany,
    Unauthorized,
    Unavailable,
)
from devart._core.json_form import Hook, json_form
from devart._core.lost_lease import LostLease
from devart._core.models import (
    Charge,
    Child,
    Event,
    HeartbeatAnswer,
    Hold,
    Settlement,
    StepPermit,
    Task,
    TaskRecord,
    TaskState,
    Units,
)
from devart._core.pull_request import (
    ChangedFile,
    PatchLine,
    PullRequest,
    PullRequestFiles,
    ReviewComment,
)
from devart._core.stops import Stop
from devart._core.task_in_hand import NO_TASK, NoTask
from devart._core.version import VERSION as __version__
from devart._github.proposals import Checkout
from devart._money.gateway import GatewayOptions
from devart._money.spend import Spend
from devart._sandbox.sandbox import CommandResult, Sandbox
from devart._steps.approvals import Approval
from devart._steps.steps import Step
from devart._turns.files import TaskFile
from devart._turns.turns import Turn
from devart._worker.handler import Handler
from devart._worker.heartbeat import Heartbeat
from devart._worker.worker import Worker
from devart._workspaces.disk.scanner import DEFAULT_EXCLUDE
from devart.agent import AgentSDK
from devart.async_agent import AsyncAgentSDK
from devart.client import Client
from devart.knowledge import Passage
from devart.task_logs import TaskLogHandler
from devart.task_threads import TaskThreads

__all__ = [
    "DEFAULT_EXCLUDE",
    "NO_TASK",
    "AgentSDK",
    "Approval",
    "AsyncAgentSDK",
    "AsyncDevart",
    "AsyncTaskHandle",
    "BudgetRefused",
    "ChangedFile",
    "Charge",
    "Checkout",
    "Child",
    "Client",
    "CommandResult",
    "Conflict",
    "Connection",
    "Connections",
    "Devart",
    "DevartError",
    "Event",
    "Forbidden",
    "GatewayOptions",
    "Handler",
    "Heartbeat",
    "HeartbeatAnswer",
    "Hold",
    "Hook",
    "InvalidArgument",
    "LeaseLost",
    "LostLease",
    "NoEffect",
    "NoResult",
    "NoTask",
    "NotFound",
    "Passage",
    "PatchLine",
    "PullRequest",
    "PullRequestFiles",
    "Question",
    "ReviewComment",
    "Sandbox",
    "ServerError",
    "Settlement",
    "Spend",
    "Step",
    "StepPermit",
    "StepRefused",
    "Stop",
    "StreamEvent",
    "Task",
    "TaskDeclined",
    "TaskFailed",
    "TaskFile",
    "TaskHandle",
    "TaskLogHandler",
    "TaskRecord",
    "TaskState",
    "TaskStopped",
    "TaskThreads",
    "TaskWaits",
    "Tasks",
    "TooMany",
    "ToolError",
    "ToolRejected",
    "Turn",
    "Unauthorized",
    "Unavailable",
    "Units",
    "Worker",
    "WorkflowRun",
    "Workflows",
    "__version__",
    "json_form",
]
