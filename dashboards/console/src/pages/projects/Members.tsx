import { Trash2 } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Role, type Schemas, useMe, useQuery } from "@/api";
import { texts } from "@/texts/projects";
import {
  Async,
  Badge,
  Button,
  Callout,
  Card,
  Field,
  FormDialog,
  IconButton,
  Input,
  saveOrAsk,
  Select,
  Skeleton,
  useAction,
  useConfirm,
  useForm,
} from "@/ui";
import { checkEmail, roles } from "./fields";

const MEMBER = "/api/projects/{name}/members/{email}";
const touches = ["projects", "users"];
const initial: { email: string; role: Role } = { email: "", role: "viewer" };

export function Members({ name }: { name: string }) {
  const members = useQuery(apiQuery("/api/projects/{name}/members", { path: { name } }));
  const [isAdding, setAdding] = useState(false);
  const [added, setAdded] = useState<Schemas["AddedMember"] | null>(null);
  const form = useForm({
    initial,
    check: checkEmail,
    submit: ({ email, role }, key) =>
      saveOrAsk((overwrite) => api.put(MEMBER, { path: { name, email: email.trim() }, body: { role, overwrite }, key }), texts.changeRole(role)),
    touches,
    onDone: (member) => {
      setAdded(member);
      setAdding(false);
    },
  });
  const add = () => {
    form.reset();
    setAdding(true);
  };
  return (
    <Card title={texts.membersOf(name)} actions={<Button size="sm" onClick={add}>{texts.addMember}</Button>}>
      <div className="flex flex-col gap-2 text-sm">
        <p className="text-muted">{texts.membersHint}</p>
        {added?.is_pending && (
          <Callout tone="info" title={texts.noAccount(added.email)}>
            {howToLogIn(added)}
          </Callout>
        )}
        <Async query={members} skeleton={<Skeleton height={36} />}>
          {({ items }) => items.map((member) => <Member key={member.email} name={name} member={member} />)}
        </Async>
      </div>
      <FormDialog open={isAdding} onOpenChange={setAdding} form={form} title={texts.addMember} action={texts.addMember}>
        <Field form={form} name="email" label={texts.email}>
          {(bind) => <Input {...bind} type="email" autoFocus maxLength={320} />}
        </Field>
        <Field form={form} name="role" label={texts.role}>
          {(bind) => <Select {...bind} options={roles} />}
        </Field>
      </FormDialog>
    </Card>
  );
}

function howToLogIn({ is_mailed, invited_until }: Schemas["AddedMember"]): string {
  if (is_mailed) return texts.mailed;
  return invited_until ? texts.notMailed : texts.notInvited;
}

function Member({ name, member }: { name: string; member: Schemas["ProjectMember"] }) {
  const { email, user_id, from_group } = member;
  const path = { name, email };
  const isMe = useMe()?.id === user_id;
  const confirm = useConfirm();
  const setRole = useAction({
    run: (role: Role, key) => api.put(MEMBER, { path, body: { role }, key }),
    touches,
    done: texts.roleChanged,
  });
  const remove = useAction({ run: (_, key) => api.delete(MEMBER, { path, key }), touches });
  const ask = async () => {
    const question = { title: `${texts.remove(email)}?`, body: texts.removeBody, action: texts.removeMember };
    if (await confirm(question)) remove.start();
  };
  return (
    <div className="flex flex-wrap items-center gap-2">
      <span className="wrap-anywhere">{email}</span>
      {!user_id && <Badge>{texts.pending}</Badge>}
      {from_group && <Badge>{texts.fromGroup}</Badge>}
      <div className="ml-auto w-36">
        <Select
          label={texts.roleOf(email)}
          options={roles}
          value={member.role}
          disabled={isMe || setRole.isBusy}
          onChange={setRole.start}
        />
      </div>
      {!isMe && <IconButton size="sm" icon={Trash2} label={texts.remove(email)} onClick={() => void ask()} />}
    </div>
  );
}
