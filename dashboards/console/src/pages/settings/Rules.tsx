import { Ellipsis, Pencil, Plus, Trash2 } from "lucide-react";
import { useState } from "react";
import { api, apiUrl, useCan } from "@/api";
import { useCommands } from "@/app";
import { githubCommand } from "@/lib/format";
import { useList } from "@/live";
import { texts } from "@/texts/settings";
import {
  Badge,
  Button,
  Card,
  Code,
  type Column,
  ErrorState,
  IconButton,
  Menu,
  Money,
  News,
  Skeleton,
  Table,
  useAction,
  useConfirm,
} from "@/ui";
import { inOrder, isWork, type Rule } from "./rule";
import { RuleForm } from "./RuleForm";

const { rules: words } = texts;

/** What pull requests, and other events of repositories, become, and how GitHub is connected. */
export function Rules() {
  const can = useCan();
  const rules = useList("/api/github/rules");
  const [edited, setEdited] = useState<Rule | "new" | null>(null);
  const add = () => setEdited("new");
  useCommands([{ title: words.add, needs: "installation", run: add }]);
  return (
    <div className="flex flex-col gap-4 pb-6">
      <Card
        flush
        title={words.title}
        actions={
          <>
            <News count={rules.news} show={rules.showNews} className="" />
            <Button size="sm" icon={Plus} needs="installation" onClick={add}>
              {words.add}
            </Button>
          </>
        }
      >
        <p className="max-w-prose px-4 pt-1 pb-3 text-sm text-muted">{words.about}</p>
        {rules.error ? (
          <ErrorState error={rules.error} retry={rules.retry} />
        ) : rules.isLoading ? (
          <Skeleton height={72} />
        ) : (
          rules.rows.length > 0 && (
            <Table
              caption={words.title}
              columns={[...columns, actionsColumn(setEdited)]}
              rows={inOrder(rules.rows)}
              rowKey={(rule) => rule.id}
            />
          )
        )}
        {rules.hasMore && (
          <div className="flex justify-center p-2">
            <Button size="sm" isBusy={rules.isLoadingMore} onClick={rules.loadMore}>
              {texts.showMore}
            </Button>
          </div>
        )}
      </Card>
      {can("installation") && (
        <Card title={words.connect}>
          <p className="mb-2 max-w-prose text-sm text-muted">{words.connectBody}</p>
          <Code text={githubCommand(apiUrl())} />
        </Card>
      )}
      {edited && (
        <RuleForm rule={edited === "new" ? null : edited} onClose={() => setEdited(null)} />
      )}
    </div>
  );
}

const columns: Column<Rule>[] = [
  {
    id: "repository",
    header: words.repository,
    width: "",
    phone: "title",
    cell: ({ repository, event }) => (
      <span className="font-mono text-xs break-all">
        {repository} {event !== "pull_request" && <span className="text-muted">{event}</span>}
      </span>
    ),
  },
  {
    id: "becomes",
    header: words.becomes,
    width: "",
    phone: "title",
    cell: ({ workflow, required_capabilities: capabilities }) =>
      workflow === null ? words.taskFor((capabilities ?? []).join(", ")) : words.runOf(workflow),
  },
  {
    id: "how",
    header: words.how,
    width: "",
    cell: ({ event, priority, trust, label, budget_usd, needs_approval, checkout, assignable, mergeable, base }) => (
      <span className="flex flex-wrap gap-1">
        <Badge>{words.priorities[priority]}</Badge>
        {trust === "internal" && <Badge tone="amber">{words.trusted}</Badge>}
        {isWork({ event }) && label && <Badge>{words.labelled(label)}</Badge>}
        {assignable && <Badge>{words.isAssignable}</Badge>}
        {mergeable && <Badge>{words.isMergeable}</Badge>}
        {base && <Badge>{words.based(base)}</Badge>}
        {budget_usd !== null && (
          <Badge>
            <Money usd={budget_usd} /> {words.perTurn}
          </Badge>
        )}
        {isWork({ event }) && !needs_approval && <Badge tone="amber">{words.noApproval}</Badge>}
        {checkout && <Badge>{words.hasCheckout}</Badge>}
      </span>
    ),
  },
];

function actionsColumn(edit: (rule: Rule) => void): Column<Rule> {
  return {
    id: "actions",
    header: "",
    width: "",
    align: "right",
    phone: "detail",
    cell: (rule) => <Actions rule={rule} edit={() => edit(rule)} />,
  };
}

function Actions({ rule: { id, repository }, edit }: { rule: Rule; edit: () => void }) {
  const remove = useAction({
    run: (_, key) => api.delete("/api/github/rules/{id}", { path: { id }, key }),
    touches: ["github"],
    done: words.removed(repository),
  });
  const confirm = useConfirm();
  const ask = async () => {
    if (await confirm({ title: words.removeTitle(repository), action: words.remove })) remove.start();
  };
  return (
    <Menu
      trigger={<IconButton icon={Ellipsis} size="sm" label={texts.actionsFor(repository)} />}
      items={[
        { label: words.edit, icon: Pencil, needs: "installation", run: edit },
        { label: words.remove, icon: Trash2, needs: "installation", run: () => void ask() },
      ]}
    />
  );
}
