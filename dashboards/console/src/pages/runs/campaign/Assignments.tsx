import { type ReactNode, useMemo } from "react";
import { FilterBar, search, useFilters, useSearch, useSetSearch } from "@/app";
import { fixedList } from "@/live";
import { texts } from "@/texts/campaigns";
import { Button, Count, DataTable, EmptyState, idOf, Mark, useSteady } from "@/ui";
import type { CampaignRow } from "@/ui/campaign";
import { issueMark } from "@/ui/issue-state";
import { byState, causeOf } from "./campaign";
import { columnsOf } from "./columns";

interface AssignmentsProps {
  all: readonly CampaignRow[];
  /** The buttons for selected rows. */
  bulk?: (rows: CampaignRow[], clear: () => void) => ReactNode;
}

/** A campaign's table, below the count of each state, which filters it. */
export function Assignments({ all, bulk }: AssignmentsProps) {
  const filters = useFilters({ repository: search(texts.find) });
  const words = filters.values.repository?.trim().toLowerCase() ?? "";
  const { state } = useSearch();
  const setSearch = useSetSearch();
  const groups = useMemo(() => byState(all), [all]);
  const rows = useMemo(() => {
    const some = state ? (groups.get(state) ?? []) : [...groups.values()].flat();
    return some.filter((it) => it.repository.toLowerCase().includes(words));
  }, [groups, state, words]);
  const states = [...new Set([...groups.keys(), ...(state ? [state] : [])])];
  return (
    <div className="flex grow flex-col gap-3">
      <div className="flex flex-wrap items-start gap-x-4 gap-y-2">
        <div role="group" aria-label={texts.byState} className="scroll-slim flex min-w-0 grow basis-96 gap-1 max-sm:overflow-x-auto sm:flex-wrap">
          {[undefined, ...states].map((it) => (
            <Button
              key={it ?? ""}
              kind="quiet"
              size="sm"
              pressed={it === state}
              onClick={() => setSearch({ state: it })}
            >
              {it ? <Mark {...issueMark(it)} /> : texts.all}{" "}
              <Count value={it ? (groups.get(it)?.length ?? 0) : all.length} />
            </Button>
          ))}
        </div>
        <div className="max-sm:w-full">
          <FilterBar filters={filters} />
        </div>
      </div>
      <Rows key={`${state ?? ""} ${words}`} all={all} rows={rows} bulk={bulk} />
    </div>
  );
}

function Rows({ all, rows, bulk }: AssignmentsProps & { rows: readonly CampaignRow[] }) {
  const { rows: placed, news, show, watch } = useSteady(rows, idOf);
  // A row that has left the filter keeps its place under the pointer, with its new state.
  const latest = new Map(all.map((it) => [it.id, it]));
  const shown = placed.map(({ row }) => latest.get(row.id) ?? row);
  const hasCauses = all.some((it) => causeOf(it).line !== "");
  const hasKeys = all.some((it) => it.key !== all[0]?.key);
  const hasGoals = all.some((it) => it.goal !== null);
  const hasMarks = all.some((it) => !!it.edited_tests || it.changes_workflows);
  const hasDoubts = all.some((it) => it.verdict === "no_new_failures" || it.verdict === "tests_changed");
  const hasTests = all.some((it) => it.tests !== null);
  const columns = useMemo(
    () => columnsOf({ hasCauses, hasKeys, hasGoals, hasMarks, hasDoubts, hasTests }),
    [hasCauses, hasKeys, hasGoals, hasMarks, hasDoubts, hasTests],
  );
  return (
    <div ref={watch} className="-mx-5 flex min-h-[75dvh] grow flex-col [--edge:20px] md:min-h-0">
      <DataTable
        list={{ ...fixedList(shown, all.length > 0), news, showNews: show }}
        columns={columns}
        opens="assignment"
        bulk={bulk}
        label={texts.assignments}
        rowTone={toneOf}
        empty={<EmptyState title={texts.none}>{texts.noneBody}</EmptyState>}
      />
    </div>
  );
}

function toneOf(row: CampaignRow) {
  const { state } = issueMark(row.shown_state);
  return state === "person" || state === "failed" ? state : undefined;
}
