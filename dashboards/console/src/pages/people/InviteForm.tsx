import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/people";
import { Field, FormDialog, Input, Select, toast, useForm } from "@/ui";
import { roleOptions, useRoleLabel } from "./roles";
import { Unmailed } from "./Unmailed";

type Role = Schemas["AppRole"];

interface Invited {
  email: string;
  role: Role;
}

const nobody: Invited = { email: "", role: "viewer" };

/** Invites somebody. Where no mail is sent, it says how they get their link. */
export function InviteForm({ onClose }: { onClose: () => void }) {
  const [unmailed, setUnmailed] = useState<Invited | null>(null);
  const roleLabel = useRoleLabel();
  const form = useForm({
    initial: nobody,
    check: ({ email }) => ({
      email: /^\S+@\S+$/.test(email.trim()) ? undefined : texts.addressWrong,
    }),
    submit: async ({ email, role }, key) => {
      const body = { email: email.trim(), role };
      const { is_mailed } = await api.post("/api/users", { body, key });
      return { ...body, is_mailed };
    },
    touches: ["users"],
    onDone: ({ is_mailed, ...invited }) => {
      if (is_mailed) {
        toast({ title: texts.sent(invited.email) });
        onClose();
      } else {
        setUnmailed(invited);
      }
    },
  });
  if (unmailed) return <Unmailed {...unmailed} onClose={onClose} />;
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
