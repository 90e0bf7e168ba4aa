import { useState } from "react";
import { api, type Schemas, useCan } from "@/api";
import { texts } from "@/texts/projects";
import { Button, Card, Select, useAction, useConfirm } from "@/ui";
import { roles } from "./fields";
import { ProjectForm } from "./ProjectForm";
import { RenameOrDelete } from "./RenameOrDelete";
import { useBudgets } from "./use-budgets";

export function ProjectSettings({ project }: { project: Schemas["Project"] }) {
  const { id, name, prompt_role, archived_at } = project;
  const can = useCan();
  const confirm = useConfirm();
  const budgets = useBudgets();
  const [isEditing, setEditing] = useState(false);
  const { start, isBusy } = useAction({
    run: (body: Schemas["ProjectChanges"], key) => api.put("/api/projects/{name}", { path: { name }, body, key }),
    touches: ["projects", "me"],
    done: texts.updated,
  });
  const toggle = async () => {
    const question = { title: texts.archiveTitle(name), body: texts.archiveBody, action: texts.archive };
    if (archived_at || (await confirm(question))) start({ archived: !archived_at });
  };
  return (
    <Card
      title={texts.settingsOf(name)}
      actions={
        <span className="flex flex-wrap justify-end gap-2">
          <Button size="sm" needs="installation" onClick={() => setEditing(true)}>
            {texts.setBudget}
          </Button>
          {name !== "default" && (
            <Button size="sm" needs="installation" isBusy={isBusy} onClick={() => void toggle()}>
              {archived_at ? texts.restore : texts.archive}
            </Button>
          )}
          {name !== "default" && <RenameOrDelete name={name} />}
        </span>
      }
    >
      <div className="flex flex-wrap items-center justify-between gap-2 text-sm">
        <p>
          {texts.promptRole}
          <span className="block text-muted">{texts.promptRoleHint}</span>
        </p>
        <div className="w-36">
          <Select
            label={texts.promptRole}
            options={roles}
            value={prompt_role}
            disabled={isBusy || !can("admin")}
            onChange={(role) => start({ prompt_role: role })}
          />
        </div>
      </div>
      {isEditing && budgets && (
        <ProjectForm project={project} budget={budgets.find((it) => it.scope_id === id)} onClose={() => setEditing(false)} />
      )}
    </Card>
  );
}
