import { Plus } from "lucide-react";
import { useState } from "react";
import { api } from "@/api";
import { EntityLink, PageLink, useCommands } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/settings";
import {
  Button,
  Card,
  type Column,
  ErrorState,
  Mark,
  Money,
  News,
  Skeleton,
  Table,
  Time,
  useAction,
  useConfirm,
  useNow,
} from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import { type Grant, standing } from "./grant";

const { grants: words } = texts;

/** What people have approved once for many times. */
export function Grants() {
  const grants = useList("/api/approval-grants");
  const [isAsking, setAsking] = useState(false);
  const ask = () => setAsking(true);
  useCommands([{ title: words.ask, needs: "supervisor", run: ask }]);
  return (
    <Card
      flush
      title={words.title}
      actions={
        <>
          <News count={grants.news} show={grants.showNews} className="" />
          <Button size="sm" icon={Plus} needs="supervisor" onClick={ask}>
            {words.ask}
          </Button>
        </>
      }
    >
      <p className="max-w-prose px-4 pt-1 pb-3 text-sm text-muted">{words.about}</p>
      {grants.error ? (
        <ErrorState error={grants.error} retry={grants.retry} />
      ) : grants.isLoading ? (
        <Skeleton height={72} />
      ) : grants.rows.length === 0 ? (
        <p className="border-t px-4 py-3 text-sm text-muted">{words.none}</p>
      ) : (
        <Table caption={words.title} columns={columns} rows={grants.rows} rowKey={({ id }) => id} />
      )}
      {grants.hasMore && (
        <div className="flex justify-center p-2">
          <Button size="sm" isBusy={grants.isLoadingMore} onClick={grants.loadMore}>
            {texts.showMore}
          </Button>
        </div>
      )}
      {isAsking && <GrantForm onClose={() => setAsking(false)} />}
    </Card>
  );
}

const columns: Column<Grant>[] = [
  {
    id: "pattern",
    header: words.pattern,
    width: "",
    phone: "title",
    cell: ({ pattern, subject, agent_id }) => (
      <div className="py-2">
        <p className="font-mono text-xs break-all">{pattern}</p>
        <p className="text-xs text-muted">
          {words.kinds[subject]},{" "}
          {agent_id === null ? words.everyAgent : <EntityLink kind="agent" id={agent_id} />}
        </p>
      </div>
    ),
  },
  {
    id: "state",
    header: words.state,
    width: "",
    phone: "detail",
    cell: (grant) => <State grant={grant} />,
  },
  {
    id: "uses",
    header: words.uses,
    width: "",
    align: "right",
    cell: ({ uses, max_uses }) => words.usesOf(uses, max_uses),
  },
  {
    id: "spent",
    header: words.spent,
    width: "",
    align: "right",
    cell: ({ used_usd, max_usd }) => <Money usd={used_usd} of={max_usd} />,
  },
  {
    id: "ends",
    header: words.ends,
    width: "",
    align: "right",
    cell: ({ ended_at, expires_at }) => <Time at={ended_at ?? expires_at} />,
  },
  {
    id: "end",
    header: "",
    width: "",
    align: "right",
    phone: "detail",
    cell: (grant) => <End grant={grant} />,
  },
];

function State({ grant }: { grant: Grant }) {
  const { state, word } = standing(grant, useNow(false));
  const mark = <Mark state={state} label={word} />;
  return state === "person" ? <PageLink to="/inbox" search={{ item: grant.id }}>{mark}</PageLink> : mark;
}

function End({ grant }: { grant: Grant }) {
  const { id, pattern } = grant;
  const confirm = useConfirm();
  const end = useAction({
    run: (_, key) => api.delete("/api/approval-grants/{id}", { path: { id }, key }),
    touches: ["approval-grants", "inbox", "overview"],
    done: words.ended,
  });
  const { isOpen } = standing(grant, useNow(false));
  if (!isOpen) return null;
  const ask = async () => {
    const question = { title: words.endTitle(pattern), body: words.endBody, action: words.endAction };
    if (await confirm(question)) end.start();
  };
  return (
    <Button
      size="sm"
      kind="quiet"
      needs="supervisor"
      isBusy={end.isBusy}
      aria-label={`${words.end} ${pattern}`}
      onClick={() => void ask()}
    >
      {words.end}
    </Button>
  );
}
