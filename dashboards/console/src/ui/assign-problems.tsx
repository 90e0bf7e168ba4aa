import { useQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { asSentence, explain } from "@/api/problem";
import { apiQuery } from "@/api/queries";
import { texts } from "@/texts/assignments";
import { Callout } from "./callout";
import { Code } from "./copy";

const { form: words } = texts;

const PAUSE_MS = 400;
const POLL_MS = 5_000;

/** What an assignment in this repository lacks, each with the command that fixes it. */
export function AssignProblems({ repository }: { repository: string | null }) {
  const [settled, setSettled] = useState(repository);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(repository), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [repository]);
  const { data, error, isFetchedAfterMount } = useQuery({
    ...apiQuery("/api/assignments/problems", { query: { repository: settled ?? "" } }),
    enabled: settled !== null,
    staleTime: 0,
    // The user runs the commands in a terminal meanwhile.
    refetchInterval: POLL_MS,
  });
  if (settled !== repository || !isFetchedAfterMount) return null;
  if (!data) return error && <p className="text-sm text-muted">{words.notChecked(explain(error))}</p>;
  if (data.length === 0) return null;
  return (
    <section aria-label={words.problems} className="flex flex-col gap-2">
      {data.map(({ problem, fix, is_blocking }) => (
        <Callout key={problem} tone={is_blocking ? "failed" : "person"} title={asSentence(problem)}>
          <Code wraps text={fix} />
        </Callout>
      ))}
    </section>
  );
}
