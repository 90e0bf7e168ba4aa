import { apiQuery, useQuery } from "@/api";

/** The call has the complete arguments; the approval's action may be cut. */
export function useToolCall(id: string | undefined) {
  return useQuery({ ...apiQuery("/api/tool-calls/{id}", { path: { id: id ?? "" } }), enabled: id !== undefined });
}
