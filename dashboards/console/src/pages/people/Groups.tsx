import { Trash2 } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Role, type Schemas, useProjects, useQuery } from "@/api";
import { texts } from "@/texts/people";
import { askFirst, Async, Button, Card, Field, FormDialog, IconButton, Input, Select, Skeleton, useAction, useConfirm, useForm } from "@/ui";
import { roleOptions } from "./roles";

const PATH = "/api/group-roles";
const touches = ["group-roles"];
const initial: { group_name: string; project: string; role: Role } = { group_name: "", project: "default", role: "viewer" };

/** The roles that the identity provider's groups grant. */
export function Groups() {
  const mappings = useQuery(apiQuery(PATH));
  const [isAdding, setAdding] = useState(false);
  const add = <Button size="sm" onClick={() => setAdding(true)}>{texts.addGroup}</Button>;
  return (
    <Card className="shrink-0" title={texts.groups} actions={add}>
      <div className="flex max-h-48 flex-col gap-1 overflow-y-auto text-sm">
        <p className="text-muted">{texts.groupsHint}</p>
        <Async query={mappings} skeleton={<Skeleton height={28} />}>
          {({ items }) => items.map((it) => <Mapping key={`${it.project} ${it.group_name}`} mapping={it} />)}
        </Async>
      </div>
      {isAdding && <GroupForm onClose={() => setAdding(false)} />}
    </Card>
  );
}

function Mapping({ mapping }: { mapping: Schemas["GroupRole"] }) {
  const { group_name, project, role } = mapping;
  const confirm = useConfirm();
  const remove = useAction({ run: (_, key) => api.put(PATH, { body: { ...mapping, role: null }, key }), touches });
  const label = texts.removeGroup(group_name, project);
  const ask = async () => {
    if (await confirm({ title: `${label}?`, body: texts.removeGroupBody, action: texts.remove })) remove.start();
  };
  return (
    <div className="flex items-center gap-3">
      <span className="wrap-anywhere">{group_name}</span>
      <span className="grow text-muted">{texts.grants(texts.roles[role ?? ""] ?? texts.noRole, project)}</span>
      <IconButton size="sm" icon={Trash2} label={label} onClick={() => void ask()} />
    </div>
  );
}

function GroupForm({ onClose }: { onClose: () => void }) {
  const projects = useProjects().map(({ name }) => ({ value: name, label: name }));
  const form = useForm({
    initial,
    check: ({ group_name }) => ({ group_name: group_name.trim() ? undefined : texts.groupMissing }),
    submit: async (values, key) => {
      const body = { ...values, group_name: values.group_name.trim() };
      const old = (await api.get(PATH)).items.find((it) => it.group_name === body.group_name && it.project === body.project);
      if (old?.role && old.role !== body.role) await askFirst(texts.changeGroup(old.role, body.role));
      return api.put(PATH, { body, key });
    },
    touches,
    onDone: onClose,
  });
  return (
    <FormDialog open onOpenChange={onClose} form={form} title={texts.addGroup} action={texts.addGroup}>
      <Field form={form} name="group_name" label={texts.group} hint={texts.groupHint}>
        {(bind) => <Input {...bind} autoFocus maxLength={500} />}
      </Field>
      <Field form={form} name="project" label={texts.project}>
        {(bind) => <Select {...bind} options={projects} />}
      </Field>
      <Field form={form} name="role" label={texts.role}>
        {(bind) => <Select {...bind} options={roleOptions} />}
      </Field>
    </FormDialog>
  );
}
