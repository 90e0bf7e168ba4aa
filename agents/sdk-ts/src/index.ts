export { Agent, type AgentOptions } from "./agent.js";
export {
  type CreateOptions,
  Devart,
  type DevartOptions,
  type TaskFilter,
} from "./application.js";
export type { ChatRouteOptions } from "./chat-route.js";
export {
  ApiError,
  NoEffect,
  StepRefused,
  TaskDeclined,
  TaskFailed,
  TaskStopped,
  TaskWaits,
  ToolRejected,
} from "./errors.js";
export type { TaskFile } from "./files.js";
export type { GatewayOptions } from "./gateway.js";
export type { Checkout, ProposalOptions } from "./proposals/repository.js";
export type { Question, RemoteTask, StreamEvent, TaskOutput } from "./remote-task.js";
export type { Logger } from "./runtime.js";
export type { StepOptions } from "./steps.js";
export type {
  Approval,
  ApprovalOptions,
  AskOptions,
  Child,
  ChildOptions,
  Task,
  TaskEvent,
  TaskRecord,
  Turn,
  WaitOptions,
} from "./task.js";
export { type TaskHandle, TaskNotDone } from "./task-handle.js";
export type { TaskLog } from "./task-log.js";
export type { ToolOptions } from "./tools.js";
export type { Transcript } from "./transcripts.js";
export type { Handler, RunOptions } from "./worker.js";
export { DEFAULT_EXCLUDE, type WorkspaceOptions } from "./workspace/options.js";
