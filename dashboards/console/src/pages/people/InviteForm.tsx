import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/people";
import { Button, Callout, Dialog, Field, FormDialog, Input, Select, toast, useForm } from "@/ui";
import { otherRolesOf, roleOptions, useRoleLabel } from "./roles";
import { Unmailed } from "./Unmailed";

type Role = Schemas["AppRole"];

interface Invited {
  email: string;
  role: Role;
}

interface Result extends Invited {
  is_mailed: boolean;
  otherRoles: string;
}

const nobody: Invited = { email: "", role: "viewer" };

/** Invites somebody. It then names their roles in other projects, and how they get a link that was not mailed. */
export function InviteForm({ onClose }: { onClose: () => void }) {
  const [result, setResult] = useState<Result | null>(null);
  const roleLabel = useRoleLabel();
  const form = useForm({
    initial: nobody,
    check: ({ email }) => ({
      email: /^\S+@\S+$/.test(email.trim()) ? undefined : texts.addressWrong,
    }),
    submit: async ({ email, role }, key) => {
      const body = { email: email.trim(), role };
      const { id, is_mailed } = await api.post("/api/users", { body, key });
      const person = await api.get("/api/users/{id}", { path: { id } });
      return { ...body, is_mailed, otherRoles: otherRolesOf(person) };
    },
    touches: ["users"],
    onDone: (invited) => {
      if (invited.is_mailed && !invited.otherRoles) {
        toast({ title: texts.sent(invited.email) });
        onClose();
      } else {
        setResult(invited);
      }
    },
  });
  if (result) return <Sent {...result} onClose={onClose} />;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.invite}
      description={texts.inviteBody}
      action={texts.inviteAction}
    >
      <Field form={form} name="email" label={texts.address}>
        {(bind) => <Input {...bind} type="email" autoFocus maxLength={320} />}
      </Field>
      <Field form={form} name="role" label={roleLabel}>
        {(bind) => <Select {...bind} options={roleOptions} />}
      </Field>
    </FormDialog>
  );
}

function Sent({ email, role, is_mailed, otherRoles, onClose }: Result & { onClose: () => void }) {
  const others = otherRoles !== "" && (
    <Callout tone="info" title={texts.otherRoles(otherRoles)}>
      {texts.otherRolesBody}
    </Callout>
  );
  if (!is_mailed) {
    return (
      <Unmailed email={email} role={role} onClose={onClose}>
        {others}
      </Unmailed>
    );
  }
  return (
    <Dialog
      open
      onOpenChange={onClose}
      title={texts.sent(email)}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.done}
        </Button>
      }
    >
      {others}
    </Dialog>
  );
}
