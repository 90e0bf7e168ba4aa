import { useState } from "react";
import { api, isAtLeast, type Schemas, useMe } from "@/api";
import { texts } from "@/texts/settings";
import { Checkbox, Field, FormDialog, Input, Select, useForm } from "@/ui";
import { AccountKeyDialog } from "./AccountKeyDialog";

type Role = Schemas["AppRole"];
type Scope = Schemas["Scope"];

const DAY_MS = 86_400_000;
const roles: Role[] = ["viewer", "supervisor", "admin"];
const scopes = Object.keys(texts.scopeWords) as Scope[];

interface Wanted {
  name: string;
  role: Role;
  scopes: Scope[];
  /** In how many days; 0: never. */
  expires_at: string;
}

const nothing: Wanted = { name: "", role: "viewer", scopes: [], expires_at: "0" };

/** Makes an account for a script, then shows its key, once. */
export function AccountForm({ onClose }: { onClose: () => void }) {
  const me = useMe();
  const [created, setCreated] = useState<Schemas["CreatedServiceAccount"] | null>(null);
  const form = useForm({
    initial: nothing,
    check: ({ name }) => ({ name: name.trim() === "" ? texts.nameMissing : undefined }),
    submit: ({ name, role, scopes, expires_at: days }, key) => {
      const end = new Date(Date.now() + Number(days) * DAY_MS).toISOString();
      const body = {
        name: name.trim(),
        role,
        scopes: role === "viewer" ? [] : scopes,
        expires_at: days === "0" ? null : end,
      };
      return api.post("/api/service-accounts", { body, key });
    },
    touches: ["service-accounts"],
    onDone: setCreated,
  });
  if (created) return <AccountKeyDialog name={created.name} issued={created} onClose={onClose} />;
  const mine = roles.filter((role) => isAtLeast(me?.role, role));
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.addAccount}
      description={texts.accountHint}
      action={texts.addAccount}
    >
      <Field form={form} name="name" label={texts.name} hint={texts.nameHint}>
        {(bind) => <Input {...bind} autoFocus maxLength={200} />}
      </Field>
      <Field form={form} name="role" label={texts.role}>
        {(bind) => (
          <Select {...bind} options={mine.map((value) => ({ value, label: texts.roles[value] }))} />
        )}
      </Field>
      {form.values.role !== "viewer" && (
        <Scopes chosen={form.values.scopes} choose={(scopes) => form.set({ scopes })} />
      )}
      <Field form={form} name="expires_at" label={texts.ends}>
        {(bind) => <Select {...bind} options={texts.lives} />}
      </Field>
    </FormDialog>
  );
}

function Scopes({ chosen, choose }: { chosen: Scope[]; choose: (scopes: Scope[]) => void }) {
  return (
    <fieldset className="flex flex-col">
      <legend className="mb-1 text-sm font-medium">{texts.scopes}</legend>
      {scopes.map((scope) => (
        <Checkbox
          key={scope}
          label={texts.scopeWords[scope]}
          value={chosen.includes(scope)}
          onChange={(isOn) =>
            choose(isOn ? [...chosen, scope] : chosen.filter((it) => it !== scope))
          }
        />
      ))}
    </fieldset>
  );
}
