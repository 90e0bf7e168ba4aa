export { Agent, type AgentOptions } from "./agent.js";
export {
  ApiError,
  StepRefused,
  TaskDeclined,
  TaskFailed,
  TaskStopped,
  TaskWaits,
  ToolRejected,
} from "./errors.js";
export type { GatewayOptions } from "./gateway.js";
export type { Logger } from "./runtime.js";
export type { StepOptions } from "./steps.js";
export type {
  Approval,
  ApprovalOptions,
  Child,
  ChildOptions,
  Task,
  TaskEvent,
  TaskRecord,
  WaitOptions,
} from "./task.js";
export type { TaskLog } from "./task-log.js";
export type { ToolOptions } from "./tools.js";
export type { Handler, RunOptions } from "./worker.js";
