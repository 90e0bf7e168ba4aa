import type { ReactNode } from "react";
import { type Schemas, useCan } from "@/api";
import { PageLink } from "@/app";
import { texts } from "@/texts/overview";
import { cx, ForecastTime, Mark, Money } from "@/ui";
import { useOverallBudgets } from "@/ui/budgets-card";
import { agentsHere, problemsOf, tasksOf, verdictOf } from "./state";
import type { Overview } from "./types";

const MOST_PROBLEMS = 4;

interface AnswersProps {
  overview: Overview;
  forecast: readonly Schemas["Forecast"][];
}

/** Is everything all right? What does it cost? What waits for me? */
export function Answers({ overview, forecast }: AnswersProps) {
  return (
    <section className="grid gap-px overflow-hidden rounded border bg-line md:grid-cols-2 lg:grid-cols-[5fr_3fr_3fr]">
      <Now overview={overview} />
      <Cost overview={overview} forecast={forecast} />
      <Waiting overview={overview} />
    </section>
  );
}

interface AnswerProps {
  question: string;
  answer: ReactNode;
  className?: string;
  children: ReactNode;
}

function Answer({ question, answer, className, children }: AnswerProps) {
  return (
    <div className={cx("flex min-w-0 flex-col gap-1 bg-surface px-5 py-4", className)}>
      <h2 className="text-xs text-muted">{question}</h2>
      <p className="tabular flex min-w-0 items-center text-xl font-medium">{answer}</p>
      <div className="flex flex-col gap-1 text-sm text-muted">{children}</div>
    </div>
  );
}

function Now({ overview }: { overview: Overview }) {
  const problems = problemsOf(overview, useOverallBudgets());
  const verdict = verdictOf(overview, problems);
  const more = problems.length - MOST_PROBLEMS;
  return (
    <Answer
      question={texts.now}
      answer={<Mark state={verdict.state} label={verdict.text} className="[&>svg]:size-5" />}
      className="md:max-lg:col-span-2"
    >
      {problems.length === 0 &&
        texts.work(tasksOf(overview, "IN_PROGRESS"), tasksOf(overview, "TODO"), agentsHere(overview))}
      {problems.slice(0, MOST_PROBLEMS).map(({ text, tone, to, search }) => (
        <PageLink key={text} to={to} search={search} className="flex min-w-0 rounded hover:underline">
          <Mark state={tone} label={<span className="text-ink">{text}</span>} />
        </PageLink>
      ))}
      {more > 0 && texts.others(more)}
    </Answer>
  );
}

function Cost({ overview, forecast }: AnswersProps) {
  const { hours, held_usd: held } = overview;
  const lastDay = hours.reduce((sum, hour) => sum + hour.spent_usd, 0);
  // The budget that ends first, if one does before its window.
  const [short] = forecast
    .filter((it) => it.exhausted_at && it.status === "ACTIVE")
    .sort((one, other) => Date.parse(one.exhausted_at ?? "") - Date.parse(other.exhausted_at ?? ""));
  return (
    <Answer question={texts.cost} answer={<Money usd={overview.spent_today_usd} />}>
      <span>
        {held > 0 && (
          <>
            <Money usd={held} /> {texts.held},{" "}
          </>
        )}
        <Money usd={lastDay} /> {texts.lastDay}
      </span>
      {short ? (
        <span className="text-person wrap-anywhere">
          {short.service} {texts.runsOut} <ForecastTime at={short.exhausted_at} />
        </span>
      ) : (
        forecast.some((it) => it.days_known >= 1 && typeof it.budget_usd === "number") && <span>{texts.lasts}</span>
      )}
    </Answer>
  );
}

function Waiting({ overview }: { overview: Overview }) {
  const { waiting } = overview;
  const mayDecide = useCan()("supervisor");
  const count = waiting.reduce((sum, it) => sum + it.items, 0);
  const kinds = waiting.map((it) => texts.kinds[it.kind]?.(it.items) ?? `${it.items} ${it.kind}`);
  return (
    <Answer
      question={mayDecide ? texts.waiting : texts.waitingOthers}
      answer={
        <PageLink to="/inbox" className={cx("rounded hover:underline", count > 0 && "text-person")}>
          {count.toLocaleString("en")}
        </PageLink>
      }
    >
      <span>{count === 0 ? texts.nothingWaits : kinds.join(", ")}</span>
    </Answer>
  );
}
