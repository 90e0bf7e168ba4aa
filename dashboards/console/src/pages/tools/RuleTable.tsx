import { Pencil, Plus, Trash2 } from "lucide-react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/tools";
import { Button, Card, type Column, IconButton, Table, useAction, useConfirm } from "@/ui";
import { ActionMark } from "./ActionMark";
import { NEW_RULE, type NewRule } from "./RuleForm";

type Rule = Schemas["ToolRule"];

interface RuleTableProps {
  rules: readonly Rule[];
  tools: readonly Schemas["Tool"][];
  onEdit: (rule: NewRule) => void;
}

export function RuleTable({ rules, tools, onEdit }: RuleTableProps) {
  const columns: Column<Rule>[] = [
    {
      id: "pattern",
      header: texts.pattern,
      width: "100%",
      phone: "title",
      cell: ({ pattern }) => <code className="font-mono text-xs wrap-anywhere">{pattern}</code>,
    },
    {
      id: "tools",
      header: texts.appliesTo,
      width: "auto",
      cell: ({ pattern }) => (
        <span className="text-muted">{texts.count(tools.filter(({ rule }) => rule === pattern).length)}</span>
      ),
    },
    { id: "action", header: texts.action, width: "auto", phone: "detail", cell: ({ action }) => <ActionMark action={action} /> },
    {
      id: "change",
      header: "",
      width: "auto",
      phone: "detail",
      cell: (rule) => (
        <span className="flex justify-end">
          <IconButton size="sm" icon={Pencil} label={texts.setRule} needs="admin" onClick={() => onEdit(rule)} />
          <Delete rule={rule} />
        </span>
      ),
    },
  ];
  const add = (
    <Button size="sm" icon={Plus} needs="admin" onClick={() => onEdit(NEW_RULE)}>
      {texts.setRule}
    </Button>
  );
  return (
    <Card flush title={texts.rules} actions={add}>
      <p className="px-4 pb-3 text-sm text-muted">{texts.rulesHint}</p>
      {rules.length > 0 && <Table caption={texts.rules} columns={columns} rows={rules} rowKey={({ id }) => id} />}
    </Card>
  );
}

function Delete({ rule: { id, pattern } }: { rule: Rule }) {
  const { start, isBusy } = useAction({
    run: (_, key) => api.delete("/api/tool-rules/{id}", { path: { id }, key }),
    touches: ["tools"],
    done: texts.ruleDeleted(pattern),
  });
  const confirm = useConfirm();
  const ask = async () => {
    if (await confirm({ title: texts.deleteRuleTitle(pattern), body: texts.deleteRuleBody, action: texts.deleteRule })) start();
  };
  return <IconButton size="sm" icon={Trash2} label={texts.deleteRule} needs="admin" isBusy={isBusy} onClick={() => void ask()} />;
}
