import { Eraser } from "lucide-react";
import { useState } from "react";
import { apiQuery, type Schemas, useQuery } from "@/api";
import { Actor, Page, useCommands, useSearch, useSetSearch } from "@/app";
import { texts } from "@/texts/erasure";
import { Async, Button, Card, type Column, EmptyState, Mark, Skeleton, Table, Time } from "@/ui";
import { EraseForm, isNothing, kinds } from "./EraseForm";
import { Retention } from "./Retention";

export default function ErasurePage() {
  const erasures = useQuery({
    ...apiQuery("/api/erasures"),
    refetchInterval: ({ state }) => (state.data?.items.some((it) => it.finished_at === null) ? 1000 : false),
  });
  const [search, setSearch] = [useSearch(), useSetSearch()];
  const linked = kinds.find((kind) => search[kind]);
  const kind = linked ?? "customer";
  const [isErasing, setErasing] = useState(false);
  const erase = () => setErasing(true);
  const close = () => {
    setErasing(false);
    setSearch({ [kind]: undefined });
  };
  useCommands([{ title: texts.erase, needs: "admin", run: erase }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Eraser} needs="admin" onClick={erase}>
          {texts.erase}
        </Button>
      }
    >
      <Retention />
      <Async query={erasures} skeleton={<Skeleton height={144} />}>
        {({ items }) =>
          items.length === 0 ? (
            <EmptyState title={texts.none}>{texts.noneBody}</EmptyState>
          ) : (
            <Card flush title={texts.erasures}>
              <Table caption={texts.erasures} columns={columns} rows={items} rowKey={({ id }) => id} />
            </Card>
          )
        }
      </Async>
      {(isErasing || linked) && <EraseForm kind={kind} subject={search[kind] ?? ""} onClose={close} />}
    </Page>
  );
}

const columns: Column<Schemas["Erasure"]>[] = [
  {
    id: "kind",
    header: texts.subject,
    width: "auto",
    phone: "title",
    cell: ({ kind }) => <span className="capitalize">{kind}</span>,
  },
  {
    id: "counts",
    header: texts.content,
    width: "50%",
    cell: ({ counts, waiting_for }) => <span className="whitespace-normal">{waiting_for ?? texts.counts(counts)}</span>,
  },
  { id: "by", header: texts.by, width: "auto", cell: ({ requested_by }) => <Actor who={requested_by} /> },
  { id: "when", header: texts.when, width: "auto", cell: ({ created_at }) => <Time at={created_at} /> },
  {
    id: "status",
    header: texts.status,
    width: "auto",
    phone: "detail",
    cell: ({ finished_at, counts }) => {
      if (!finished_at) return <Mark state="working" label={texts.running} />;
      return isNothing(counts) ? <Mark state="off" label={texts.nothingMatched} /> : <Mark state="done" label={texts.done} />;
    },
  },
];
