import { Trash2 } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, useQuery } from "@/api";
import { texts } from "@/texts/projects";
import { Async, Button, Card, Field, FormDialog, IconButton, Input, Skeleton, useAction, useForm } from "@/ui";
import { checkEmail } from "./fields";

const USER = "/api/billing-users/{email}";
const touches = ["billing-users"];

export function BillingUsers() {
  const users = useQuery(apiQuery("/api/billing-users"));
  const [isAdding, setAdding] = useState(false);
  const remove = useAction({ run: (email: string, key) => api.delete(USER, { path: { email }, key }), touches });
  const form = useForm({
    initial: { email: "" },
    check: checkEmail,
    submit: ({ email }, key) => api.put(USER, { path: { email: email.trim() }, key }),
    touches,
    onDone: () => setAdding(false),
  });
  const add = () => {
    form.reset();
    setAdding(true);
  };
  const title = texts.addBillingUser;
  return (
    <Card title={texts.billingUsers} actions={<Button size="sm" onClick={add}>{title}</Button>}>
      <div className="flex flex-col gap-2 text-sm">
        <p className="text-muted">{texts.billingHint}</p>
        <Async query={users} skeleton={<Skeleton height={28} />}>
          {({ items }) =>
            items.map(({ email }) => (
              <div key={email} className="flex items-center justify-between gap-2">
                <span className="wrap-anywhere">{email}</span>
                <IconButton size="sm" icon={Trash2} label={texts.remove(email)} onClick={() => remove.start(email)} />
              </div>
            ))
          }
        </Async>
      </div>
      <FormDialog open={isAdding} onOpenChange={setAdding} form={form} title={title} action={title}>
        <Field form={form} name="email" label={texts.email}>
          {(bind) => <Input {...bind} type="email" autoFocus maxLength={320} />}
        </Field>
      </FormDialog>
    </Card>
  );
}
