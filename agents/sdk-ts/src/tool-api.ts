// The routes for tool calls, on the current API and on those of 0.6.0 and 0.5.0.
import { hasStatus, isUnknownField, StepRefused } from "./errors.js";
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";
import { limited, type ToolRecord } from "./tool-record.js";

export type ToolRequest = Omit<Api["NewToolCall"], "lease_token">;
export type Permit = Omit<Api["ToolCallPermit"], "extra"> & ToolRecord;
export type Newest = Pick<ToolRequest, "context"> & { had_no_effect?: true };

// 0.5.0 has no field `extra`, so there the whole record goes into the result, under this key.
const ENVELOPE = "devart:record";

export async function beginCall(
  lease: Lease,
  request: ToolRequest,
  context: ToolRequest["context"],
): Promise<Permit> {
  const begin = (body: ToolRequest) =>
    sendNewest<Api["ToolCallPermit"]>(lease, "tool-calls", body, { context });
  const permit = await begin(request).catch(async (error: unknown) => {
    if (!isUnknownField(error)) throw error;
    const recent = request.untrusted ? "untrusted" : request.question !== undefined && "question";
    if (recent) throw needsUpgrade(lease, `the option ${recent} of tool ${request.tool}`, "0.8.0");
    const used = { wait: request.wait, replay: request.replay === false, approver: request.approver };
    const option = Object.entries(used).find(([, value]) => value)?.[0];
    if (option) throw needsUpgrade(lease, `the option ${option} of tool ${request.tool}`);
    const { tool, arguments: text, occurrence, effect, approval } = request;
    return {
      ...(await begin({ tool, arguments: text, occurrence, effect, approval })),
      occurrence,
    };
  });
  if (permit.result?.startsWith(`{"${ENVELOPE}":`)) {
    return { ...permit, ...(JSON.parse(permit.result) as { [ENVELOPE]: ToolRecord })[ENVELOPE] };
  }
  return { ...permit, extra: JSON.parse(permit.extra ?? "{}") as ToolRecord["extra"] };
}

export async function finishCall(
  lease: Lease,
  id: string,
  record: ToolRecord,
  newest: Newest,
): Promise<void> {
  const finish = (body: object) => sendNewest(lease, `tool-calls/${id}/finish`, body, newest);
  const enveloped = () =>
    finish({ error: record.error, result: JSON.stringify({ [ENVELOPE]: record }) });
  const extra = limited("types and context changes", JSON.stringify(record.extra));
  try {
    // A result that looks like an envelope must not be read as one.
    if (record.result?.startsWith(`{"${ENVELOPE}":`)) await enveloped();
    else await finish({ ...record, extra: extra === "{}" ? undefined : extra });
  } catch (error) {
    if (!isUnknownField(error)) throw error;
    await enveloped();
  }
}

export async function yieldCall(lease: Lease, id: string): Promise<void> {
  await send(lease, `tool-calls/${id}/yield`, {}).catch((error: unknown) => {
    const isUnknownPath = hasStatus(error, 404) && error.message.includes("nothing at this path");
    throw isUnknownPath
      ? needsUpgrade(lease, "a wait inside a tool")
      : lease.interrupt(error as Error);
  });
}

function needsUpgrade(lease: Lease, feature: string, version = "0.6.0"): Error {
  return lease.interrupt(
    new StepRefused(`${feature} needs devart ${version} or later: upgrade the server`),
  );
}

/** Sends a request, with the fields of 0.7.0 unless the API is older. */
async function sendNewest<T>(lease: Lease, path: string, body: object, newest: Newest): Promise<T> {
  if (lease.comparesContexts && (newest.context ?? newest.had_no_effect)) {
    try {
      return await send<T>(lease, path, { ...body, ...newest });
    } catch (error) {
      if (!isUnknownField(error)) throw error;
      lease.comparesContexts = false;
    }
  }
  return send<T>(lease, path, body);
}

/** Outlasts an outage of the API. Given an error, the model might call the tool again. */
async function send<T>(lease: Lease, action: string, body: object): Promise<T> {
  try {
    return await lease.persist<T>(action, body);
  } catch (error) {
    if (!String(error).includes("unknown field `identified_by`")) throw error;
    // The field only avoids questions, so a call to an API before 0.10.0 does without it.
    return lease.persist<T>(action, { ...body, identified_by: undefined });
  }
}
