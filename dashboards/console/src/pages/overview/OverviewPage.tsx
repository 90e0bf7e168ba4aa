import { apiQuery, useCan, useQuery } from "@/api";
import { AssignButton, Page, PageLink } from "@/app";
import { config } from "@/lib/config";
import { useLive } from "@/live";
import { texts } from "@/texts/overview";
import { Async, Callout, EmptyState, Skeleton } from "@/ui";
import { Answers } from "./Answers";
import { AtWork } from "./AtWork";
import { Budgets } from "./Budgets";
import { LastDay } from "./LastDay";
import { Queue } from "./Queue";
import { hasDemoProblems, isNew } from "./state";
import type { Overview } from "./types";
import { WaitingList } from "./WaitingList";

export default function OverviewPage() {
  // Its numbers are made of these.
  useLive("tasks");
  useLive("agents");
  useLive("budgets");
  const overview = useQuery(apiQuery("/api/overview"));
  return (
    <Page title={texts.title} actions={<AssignButton />}>
      <Async query={overview} skeleton={<Loading />}>
        {(overview) => (isNew(overview) ? <WithoutTasks overview={overview} /> : <Sight overview={overview} />)}
      </Async>
    </Page>
  );
}

/** First the three answers, then what they are made of. */
function Sight({ overview }: { overview: Overview }) {
  const forecast = useQuery(apiQuery("/api/analytics/forecast", { query: { limit: 50 } }));
  return (
    <div className="flex flex-col gap-4">
      {config().is_clone && hasDemoProblems(overview) && (
        <Callout tone="info" title={texts.demo} action={<PageLink to="/inbox">{texts.demoAction}</PageLink>}>
          {texts.demoBody}
        </Callout>
      )}
      <Answers overview={overview} forecast={forecast.data?.items ?? []} />
      <div className="grid gap-4 lg:grid-cols-2">
        <Budgets limits={overview.limits} forecast={forecast.data?.items ?? []} />
        <WaitingList count={overview.waiting.reduce((sum, it) => sum + it.items, 0)} />
      </div>
      <LastDay hours={overview.hours} />
      <div className="grid gap-4 lg:grid-cols-2">
        <AtWork agents={overview.agents} />
        <Queue queue={overview.queue} />
      </div>
    </div>
  );
}

/** A new project, or one that only uses gateway keys. */
function WithoutTasks({ overview }: { overview: Overview }) {
  const can = useCan();
  const hasSpent = overview.hours.some((hour) => hour.spent_usd > 0);
  const links = (
    <div className="flex gap-4 text-sm">
      <PageLink to="/keys">{texts.ownKey}</PageLink>
      {can("supervisor") && <PageLink to="/agents">{texts.ownAgent}</PageLink>}
    </div>
  );
  return (
    <div className="flex flex-col gap-4">
      {hasSpent && <Answers overview={overview} forecast={[]} />}
      <Budgets limits={overview.limits} forecast={[]} />
      {hasSpent ? (
        <LastDay hours={overview.hours} />
      ) : (
        <EmptyState title={texts.nothingYet} demo action={links}>
          {texts.nothingYetBody}
        </EmptyState>
      )}
    </div>
  );
}

function Loading() {
  return (
    <div className="flex flex-col gap-4">
      <Skeleton height={132} />
      <div className="grid gap-4 lg:grid-cols-2">
        <Skeleton height={280} />
        <Skeleton height={280} />
      </div>
      <Skeleton height={240} />
    </div>
  );
}
