import { apiQuery, useCan, useQuery } from "@/api";
import { PageLink } from "@/app";
import { texts } from "@/texts/agents";
import { Callout } from "@/ui";

const SETTING = "max_tasks_in_hand";

/** Says so when an agent gets no tasks because it is running as many as it may. */
export function TaskLimit({ running }: { running: number }) {
  const isAdmin = useCan()("installation");
  const limit = useQuery(apiQuery("/api/settings/{key}", { path: { key: SETTING } })).data?.value;
  if (typeof limit !== "number" || running < limit) return null;
  return (
    <Callout tone="person" title={texts.atLimitCallout}>
      <p>{texts.atLimitBody(running, limit)}</p>
      <p className="mt-1">
        {isAdmin ? (
          <PageLink to="/settings" search={{ q: SETTING }}>
            {texts.changeLimit}
          </PageLink>
        ) : (
          texts.askForLimit
        )}
      </p>
    </Callout>
  );
}
