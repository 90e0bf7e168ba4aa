import { Ellipsis } from "lucide-react";
import { texts } from "@/texts/health";
import { Card, type Column, Count, IconButton, Menu, Table, Time, Tooltip } from "@/ui";
import type { Topic } from "./health";
import { useBuried } from "./use-buried";

/** What is on its way outside, and what was given up, by where it goes. */
export function Outbox({ topics }: { topics: Topic[] }) {
  return (
    <Card flush title={texts.outbox}>
      {topics.length === 0 ? (
        <p className="px-4 pt-1 pb-4 text-sm text-muted">{texts.noOutbox}</p>
      ) : (
        <Table
          caption={texts.outbox}
          columns={columns}
          rows={topics}
          rowKey={({ topic }) => topic}
        />
      )}
    </Card>
  );
}

const columns: Column<Topic>[] = [
  {
    id: "topic",
    header: texts.topic,
    width: "",
    phone: "title",
    cell: ({ topic }) => <span className="font-mono text-xs">{topic}</span>,
  },
  {
    id: "waiting",
    header: texts.waiting,
    width: "",
    align: "right",
    phone: "detail",
    cell: ({ waiting }) => <Count value={waiting} />,
  },
  {
    id: "leased",
    header: texts.leased,
    width: "",
    align: "right",
    cell: ({ leased }) => <Count value={leased} />,
  },
  {
    id: "buried",
    header: texts.buried,
    width: "",
    align: "right",
    phone: "detail",
    cell: ({ buried }) => (
      <span className={buried > 0 ? "font-medium text-failed" : undefined}>
        <Count value={buried} />
      </span>
    ),
  },
  {
    id: "oldest",
    header: texts.oldest,
    width: "",
    align: "right",
    cell: ({ oldest_at }) => <Time at={oldest_at} />,
  },
  {
    id: "error",
    header: texts.lastError,
    width: "",
    cell: ({ last_error }) =>
      last_error && (
        <Tooltip text={last_error}>
          <span className="block max-w-80 truncate text-muted">{last_error}</span>
        </Tooltip>
      ),
  },
  {
    id: "actions",
    header: "",
    width: "",
    align: "right",
    phone: "detail",
    cell: (topic) => <Actions topic={topic} />,
  },
];

function Actions({ topic: { topic, buried } }: { topic: Topic }) {
  const { replay, purge } = useBuried();
  if (buried === 0) return null;
  return (
    <Menu
      trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actionsFor(topic)} />}
      items={[
        { label: texts.replayAll, needs: "installation", run: () => replay({ topic }) },
        {
          label: texts.purgeAll,
          needs: "installation",
          run: () => void purge({ topic }, texts.messagesOf(buried, topic)),
        },
      ]}
    />
  );
}
