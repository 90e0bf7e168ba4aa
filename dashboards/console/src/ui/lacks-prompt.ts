import { useQuery } from "@tanstack/react-query";
import { api } from "@/api/client";

/** Whether an assignment is known to have only a script. No agent then reads a message or a request for changes. */
export function useLacksPrompt(assignmentId: string | null | undefined): boolean {
  const path = { id: assignmentId ?? "" };
  const query = useQuery({
    // Only a campaign's revision can add a prompt.
    queryKey: ["workflows", "lacks-prompt", assignmentId],
    queryFn: async ({ signal }) => {
      if ((await api.get("/api/tasks/{id}", { path, signal })).description) return false;
      // The API shows the title in place of a missing prompt.
      const { prompt, title } = await api.get("/api/assignments/{id}", { path, signal });
      return prompt === title;
    },
    enabled: !!assignmentId,
  });
  return query.data === true;
}
