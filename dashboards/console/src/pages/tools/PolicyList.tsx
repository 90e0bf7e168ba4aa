import { Pencil, Trash2 } from "lucide-react";
import { api, apiQuery, type Schemas, useQuery } from "@/api";
import { useSearch } from "@/app";
import { texts } from "@/texts/policies";
import { Async, Card, cx, EmptyState, IconButton, KeyValues, Skeleton, Time, useAction, useConfirm } from "@/ui";
import { ActionMark } from "./ActionMark";
import { type Policy, TOUCHED } from "./policy";
import { PolicyCounts } from "./PolicyCounts";
import { Warnings } from "./Warnings";

const POLL_MS = 30_000;

const reveal = (element: HTMLElement | null) => element?.scrollIntoView({ block: "nearest" });

/** The project's policies, each with its warnings and counts. `?policy=NAME` marks one. */
export function PolicyList({ onEdit }: { onEdit: (policy: Policy) => void }) {
  const policies = useQuery({ ...apiQuery("/api/policies"), refetchInterval: POLL_MS });
  const warnings = useQuery(apiQuery("/api/policy-warnings")).data?.items ?? [];
  const marked = useSearch().policy;
  const card = (policy: Policy) => {
    const { name } = policy;
    const { total } = policy.definition;
    const actions = (
      <>
        <IconButton size="sm" icon={Pencil} label={texts.edit} needs="admin" onClick={() => onEdit(policy)} />
        <Remove policy={policy} />
      </>
    );
    return (
      <div key={name} role="group" aria-label={name} ref={name === marked ? reveal : undefined}>
        <Card title={name} actions={actions} className={cx(name === marked && "border-accent")}>
          <div className="flex flex-col gap-3">
            <Warnings warnings={warnings.filter((it) => it.policy === name)} />
            <div className={cx("grid grid-cols-1 items-start gap-x-8 gap-y-4", total && "lg:grid-cols-2")}>
              <Fields policy={policy} />
              {total && <PolicyCounts name={name} per={total.per?.toString()} />}
            </div>
          </div>
        </Card>
      </div>
    );
  };
  return (
    <Async query={policies} skeleton={<Skeleton height={144} />}>
      {({ items }) =>
        items.length === 0 ? (
          <EmptyState title={texts.none}>{texts.noneBody}</EmptyState>
        ) : (
          <div className="flex flex-col gap-4 pb-6">{items.map(card)}</div>
        )
      }
    </Async>
  );
}

const code = (value: unknown) => <code className="font-mono text-xs wrap-anywhere">{String(value)}</code>;

function Fields({ policy }: { policy: Policy }) {
  const { tools, with: names = {}, require, total, else: action, quorum = 1, message } = policy.definition;
  const named = Object.entries(names).map(([name, value]) => <p key={name}>{code(`${name} = ${String(value)}`)}</p>);
  return (
    <KeyValues
      items={[
        [texts.tools, code(tools.join(", "))],
        named.length > 0 && [texts.with, named],
        require !== undefined && [texts.require, code(require)],
        total && [texts.total, <Total {...total} />],
        [
          texts.otherwise,
          <span className="flex gap-1">
            <ActionMark action={action} /> {quorum > 1 && texts.quorum(quorum)}
          </span>,
        ],
        message && [texts.message, message],
        [texts.changed, <Time at={policy.updated_at} />],
      ]}
    />
  );
}

/** "Sum of args.dollars per customer: at most 200 a month". */
function Total({ sum, per, max, period = "none", time_zone }: Schemas["PolicyTotal"]) {
  return (
    <>
      {sum === undefined ? texts.callCount : <>{texts.sum} {code(sum)}</>}
      {per !== undefined && <> {texts.per} {code(per)}</>}: {texts.atMost} {code(max)} {texts.periods[period]}
      {time_zone && ` (${time_zone})`}
    </>
  );
}

function Remove({ policy }: { policy: Policy }) {
  const { name } = policy;
  const { start, isBusy } = useAction({
    run: (_, key) => api.delete("/api/policies/{name}", { path: { name }, key }),
    touches: TOUCHED,
    done: texts.removed(name),
  });
  const confirm = useConfirm();
  const ask = async () => {
    const { tools, total } = policy.definition;
    const body = texts.removeBody(tools.join(", "), total !== undefined);
    if (await confirm({ title: texts.removeTitle(name), body, action: texts.remove })) start();
  };
  return <IconButton size="sm" icon={Trash2} label={texts.remove} needs="admin" isBusy={isBusy} onClick={() => void ask()} />;
}
