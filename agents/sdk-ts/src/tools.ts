// One call of a function tool in a task: asks the API whether it runs, and records its outcome.
import { ApiError, hasStatus, ToolRejected } from "./errors.js";
import { encode, storable } from "./json.js";
import type { Lease } from "./lease.js";
import { outcomeOfError } from "./outcome.js";
import { Busy } from "./parallel.js";
import { backoff, sleep } from "./runtime.js";
import type { StepOptions } from "./steps.js";
import type { Task } from "./task.js";

export interface ToolOptions<Input = unknown> extends StepOptions {
  /** Whether a call needs approval, or a function that decides. Either implies `once`. */
  approval?: boolean | ((input: Input) => boolean | PromiseLike<boolean>);
  /** The default is the task that is current at each call. */
  task?: Task;
}

interface Call extends Required<StepOptions> {
  tool: string;
  approval: boolean;
}

interface Permit {
  verdict: "run" | "replay" | "rejected" | "busy" | "waiting";
  call_id: string;
  result?: string | null;
  error?: string | null;
}

const MAX_BYTES = 1024 * 1024;
const MAX_ERROR_CHARACTERS = 10_000;
const ERROR_CLASSES = [TypeError, RangeError, SyntaxError, ReferenceError, URIError];

export function callTool(
  lease: Lease,
  call: Call,
  input: unknown,
  work: () => unknown,
): Promise<unknown> {
  const text = limited("arguments", argumentsText(input));
  const key = `${call.tool} ${text}`;
  const occurrence = (lease.occurrences.get(key) ?? 0) + 1;
  lease.occurrences.set(key, occurrence);
  const request = { ...call, arguments: text, occurrence };
  const result = lease.parallel.run(
    () => begin(lease, request),
    (permit) => (permit.verdict === "run" ? execute(lease, call, permit, work) : replay(permit)),
  );
  return result.catch((error: unknown) => {
    // A framework would hand this to the model and complete the task without the call.
    if (error instanceof Busy) lease.interruption = error;
    throw error;
  });
}

async function begin(lease: Lease, call: Call): Promise<Permit> {
  if (lease.interruption) throw lease.interruption;
  await lease.logs.flush();
  const permit = await send<Permit>(lease, "tool-calls", call).catch((error: unknown) => {
    interrupts(lease, error);
    throw error;
  });
  if (permit.verdict === "waiting") lease.leave(`approval of tool ${call.tool}`);
  if (permit.verdict === "rejected") throw new ToolRejected(permit.error ?? "");
  if (permit.verdict === "busy") {
    throw new Busy(
      `tool ${call.tool} needs approval, but the task cannot wait while another step or tool ` +
        "call is unfinished. Call it outside of steps and other tools",
    );
  }
  return permit;
}

async function execute(
  lease: Lease,
  call: Call,
  permit: Permit,
  work: () => unknown,
): Promise<unknown> {
  const finish = (outcome: object) => send(lease, `tool-calls/${permit.call_id}/finish`, outcome);
  let value: unknown;
  try {
    value = await work();
  } catch (thrown) {
    if (interrupts(lease, thrown)) throw thrown;
    const cause = asError(thrown);
    const error = storable(storable(cause.message).slice(0, MAX_ERROR_CHARACTERS - 5));
    const outcome = { error, result: encode({ name: cause.name }) };
    // The tool's own error says more than a failure to record it.
    await finish(outcome).catch(() => undefined);
    if (error === cause.message) throw cause;
    return replay(outcome);
  }
  try {
    const result = limited("result", encode(value, storable));
    await finish({ result });
    return replay({ result });
  } catch (error) {
    if (lease.signal.aborted) throw error;
    if (error instanceof ApiError && !hasStatus(error, 400, 413, 422)) throw error;
    // This is saved as the result, because an error would let the tool run again.
    const reason = storable(asError(error).message);
    const notice = `The tool ${call.tool} ran, but its result could not be saved: ${reason}`;
    await finish({ result: encode(notice) });
    return notice;
  }
}

function replay({ result, error }: Pick<Permit, "result" | "error">): unknown {
  const value: unknown = JSON.parse(result ?? "null");
  if (typeof error !== "string") return value;
  const name = (value as { name?: string } | null)?.name ?? "Error";
  const rebuilt = new (ERROR_CLASSES.find((type) => type.name === name) ?? Error)(error);
  if (rebuilt.name !== name) rebuilt.name = name;
  throw rebuilt;
}

/** Notes an error that requeues or suspends the task. A framework would hand it to the model. */
function interrupts(lease: Lease, error: unknown): boolean {
  if (outcomeOfError(error)?.action === "report-failure") return false;
  lease.interruption = asError(error);
  return true;
}

/** Outlasts an outage of the API. Given an error, the model might call the tool again. */
async function send<T>(lease: Lease, action: string, body: object): Promise<T> {
  for (;;) {
    try {
      return await lease.send<T>(action, body);
    } catch (error) {
      if (!(error instanceof ApiError && error.transient) || error.status === 500) throw error;
      await sleep(backoff(4), lease.signal);
    }
  }
}

function asError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown;
  return new Error(typeof thrown === "string" ? thrown : JSON.stringify(thrown));
}

function argumentsText(input: unknown): string {
  const value: unknown = JSON.parse(encode(input ?? {}, storable));
  return canonical(typeof value === "object" && !Array.isArray(value) ? value : { input: value });
}

function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(canonical).join(",")}]`;
  const members = Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${members.map(([key, item]) => `${JSON.stringify(key)}:${canonical(item)}`).join(",")}}`;
}

function limited(name: string, text: string): string {
  const { length } = new TextEncoder().encode(text);
  if (length <= MAX_BYTES) return text;
  throw new RangeError(`${name} must be at most 1 MiB as JSON, not ${length} bytes`);
}
