// The routes for tool calls. They outlast an outage of the API: given an error, the model might call the tool again.
import type { Lease } from "./lease.js";
import type { Api } from "./schema.js";
import { limited, type ToolRecord } from "./tool-record.js";

export type ToolRequest = Omit<Api["NewToolCall"], "lease_token">;
export type Permit = Omit<Api["ToolCallPermit"], "extra"> & ToolRecord;
/** The fields of the context that a call changed, and whether it failed before it did anything. */
export type Effects = Pick<ToolRequest, "context"> & { had_no_effect?: true };

export async function beginCall(
  lease: Lease,
  request: ToolRequest,
  context: ToolRequest["context"],
): Promise<Permit> {
  const permit = await lease.persist<Api["ToolCallPermit"]>("tool-calls", { ...request, context });
  return { ...permit, extra: JSON.parse(permit.extra ?? "{}") as ToolRecord["extra"] };
}

export async function finishCall(lease: Lease, id: string, record: ToolRecord, effects: Effects): Promise<void> {
  const extra = limited("types and context changes", JSON.stringify(record.extra));
  await lease.persist(`tool-calls/${id}/finish`, { ...record, extra: extra === "{}" ? undefined : extra, ...effects });
}

export async function yieldCall(lease: Lease, id: string): Promise<void> {
  await lease.persist(`tool-calls/${id}/yield`, {}).catch((error: unknown) => {
    throw lease.interrupt(error as Error);
  });
}
