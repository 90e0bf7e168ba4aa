import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { accessToken, auth } from "@/api/auth";
import { withBase } from "@/lib/base-path";
import { config } from "@/lib/config";
import { useSearch } from "@/routing/url";
import { texts } from "@/texts/session";
import { Button } from "@/ui/button";
import { Callout } from "@/ui/callout";
import { Field } from "@/ui/field";
import { useForm } from "@/ui/form";
import { Input } from "@/ui/input";
import { IdleGuard } from "./idle";
import { Outside } from "./layout";
import { endSession } from "./session";

/** Confirms the code that `devart login` shows. It needs a session, but no role. */
export default function DevicePage() {
  const [linkedCode, setLinkedCode] = useState(useSearch().user_code);
  const [notice, setNotice] = useState<string | null>(null);
  const [isDone, setDone] = useState(false);
  const session = useQuery({ queryKey: ["session"], queryFn: () => auth().getSession() });
  const form = useForm({
    initial: { code: linkedCode ?? "" },
    check: ({ code }) => ({ code: code.trim() ? undefined : texts.codeMissing }),
    submit: ({ code }) => confirm(code, linkedCode !== undefined),
    touches: [],
    onDone: (reasonToType): void => {
      setDone(reasonToType === null);
      setNotice(reasonToType);
      setLinkedCode(undefined);
      form.set({ code: "" });
    },
  });
  const leave = () => location.assign(withBase("/"));
  if (isDone) {
    return (
      <Outside title={texts.deviceDone} intro={texts.deviceDoneBody}>
        <Button onClick={leave}>{texts.toConsole}</Button>
      </Outside>
    );
  }
  return (
    <Outside title={texts.device} intro={texts.deviceBody(session.data?.data.session?.user.email ?? "you")}>
      <form
        noValidate
        className="flex flex-col gap-4"
        onSubmit={(event) => {
          event.preventDefault();
          void form.submit();
        }}
      >
        <Callout tone="info" title={texts.deviceWarning} />
        {(form.error ?? notice) && <Callout tone="failed" title={form.error ?? notice} />}
        <Field form={form} name="code" label={texts.code}>
          {(bind) => <Input autoComplete="off" autoFocus={!linkedCode} maxLength={20} {...bind} />}
        </Field>
        <Button kind="primary" type="submit" isBusy={form.isBusy}>
          {texts.confirmCode}
        </Button>
        <Button kind="quiet" onClick={leave}>
          {texts.cancel}
        </Button>
      </form>
      <IdleGuard />
    </Outside>
  );
}

/** Returns null on success, or why the user must type the code that came with the link. */
async function confirm(user_code: string, is_from_link: boolean): Promise<string | null> {
  const response = await fetch(`${config().supabase_url}/auth/v1/device/confirm`, {
    method: "POST",
    headers: { authorization: `Bearer ${(await accessToken()) ?? ""}`, "content-type": "application/json" },
    body: JSON.stringify({ user_code, is_from_link }),
  });
  if (response.ok) return null;
  const { code, detail } = (await response.json()) as { code: string; detail: string };
  if (code === "device_elsewhere") return detail;
  if (response.status === 401 || response.status === 403) await endSession();
  throw new Error(detail);
}
