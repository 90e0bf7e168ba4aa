import { api, useQuery } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts as taskTexts } from "@/texts/tasks";
import { Async, Callout, Money } from "@/ui";
import { repeatsOf } from "./repeats";

const texts = taskTexts.repeats;

type LoadPage<T> = (query: { limit: number; cursor?: string }) => Promise<{ items: T[]; next_cursor?: string | null }>;

const MOST_ROWS = 2_000;

async function rowsOf<T>(load: LoadPage<T>) {
  const rows: T[] = [];
  let cursor: string | undefined;
  do {
    const page = await load({ limit: 200, cursor });
    rows.push(...page.items);
    cursor = page.next_cursor ?? undefined;
  } while (cursor !== undefined && rows.length < MOST_ROWS);
  return { rows, hasMore: cursor !== undefined };
}

/** Tools are read from their steps, which users who may not read prompts see too. */
function useRepeats(id: string) {
  return useQuery({
    queryKey: ["repeats", id],
    gcTime: 0,
    queryFn: async ({ signal }) => {
      const [calls, steps] = await Promise.all([
        rowsOf((query) => api.get("/api/model-calls", { query: { ...query, task_id: id }, signal })),
        rowsOf((query) => api.get("/api/tasks/{id}/steps", { path: { id }, query, signal })),
      ]);
      return { ...repeatsOf(calls.rows, steps.rows), isPartial: calls.hasMore || steps.hasMore };
    },
  });
}

/** The calls and effects that running a task again repeats. */
export function RepeatWarning({ taskId }: { taskId: string }) {
  const repeats = useRepeats(taskId);
  return (
    <Async query={repeats}>
      {({ paid, usd, inherited, tools, steps, isPartial }) =>
        paid + inherited + tools.length + steps.length === 0 && !isPartial ? (
          <Callout tone="info" title={texts.none} />
        ) : (
          <Callout tone="person" title={texts.title}>
            <ul className="flex list-disc flex-col gap-1 pl-4">
              {paid > 0 && (
                <li>
                  {texts.paid(paid)} <Money usd={usd} />
                </li>
              )}
              {inherited > 0 && <li>{texts.inherited(inherited)}</li>}
              {tools.length > 0 && <li>{spelledOut(texts.tools(tools))}</li>}
              {steps.length > 0 && <li>{spelledOut(texts.steps(steps))}</li>}
              {isPartial && <li>{texts.partial(MOST_ROWS)}</li>}
            </ul>
          </Callout>
        )
      }
    </Async>
  );
}
