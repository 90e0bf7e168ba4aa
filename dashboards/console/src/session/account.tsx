import type { EmailOtpType } from "@supabase/supabase-js";
import { useEffect, useState } from "react";
import { auth } from "@/api/auth";
import { withBase } from "@/lib/base-path";
import { texts } from "@/texts/session";
import { Button } from "@/ui/button";
import { Callout } from "@/ui/callout";
import { Field } from "@/ui/field";
import { useForm } from "@/ui/form";
import { Input } from "@/ui/input";
import { enter } from "./idle";
import { Outside } from "./layout";
import { wayBack } from "./session";
import { orThrow } from "./sign-in";

/** What a mailed link, or GitHub, brought along. */
export interface Brought {
  /** For the browser that asked. */
  code: string | null;
  /** For any browser. */
  tokenHash: string | null;
  type: string | null;
  problem: string | null;
  choosesPassword: boolean;
  next: string;
}

export function broughtBy(search: string): Brought {
  const query = new URLSearchParams(search);
  const type = query.get("type");
  return {
    code: query.get("code"),
    tokenHash: query.get("token_hash"),
    type,
    problem: query.get("error_description"),
    choosesPassword:
      query.get("set") === "password" || ["invite", "signup", "recovery"].includes(type ?? ""),
    next: wayBack(query.get("next") ?? undefined),
  };
}

/** Where mailed links and GitHub lead: an invitation, a recovery, a new address, a sign-in. */
export function AccountPage() {
  const [brought] = useState(() => broughtBy(location.search));
  const [problem, setProblem] = useState(brought.problem);
  const { code, choosesPassword, next } = brought;
  const isNothing = code === null && brought.tokenHash === null && brought.problem === null;
  useEffect(() => {
    // Letters that open nothing lead here, too, to who wants to sign in.
    if (isNothing) {
      location.replace(withBase("/"));
      return;
    }
    // What opens the account must not stay in the address.
    history.replaceState(null, "", location.pathname);
    if (code === null || choosesPassword) return;
    void auth().exchangeCodeForSession(code)
      .then(({ error }) => (error ? setProblem(error.message) : enter(next)));
  }, [code, choosesPassword, next, isNothing]);

  const isWaiting = code !== null && !choosesPassword && problem === null;
  if (isWaiting || isNothing) return <Outside title={texts.account}>{null}</Outside>;
  if (problem !== null) {
    return (
      <Outside title={texts.failed}>
        <Callout tone="failed" title={problem} />
        <Button onClick={() => location.assign(withBase(next))}>{texts.back}</Button>
      </Outside>
    );
  }
  return <Opened brought={brought} />;
}

/** The link is used when its reader presses the button: programs that look into mails press none. */
function Opened({ brought }: { brought: Brought }) {
  const { choosesPassword, type } = brought;
  const [isOpened, setOpened] = useState(false);
  const form = useForm({
    initial: { password: "" },
    check: ({ password }) => ({
      password: choosesPassword && password.length < 8 ? texts.passwordHint : undefined,
    }),
    submit: async ({ password }) => {
      // A refused password does not cost the link.
      if (!isOpened) await open(brought);
      setOpened(true);
      if (choosesPassword) orThrow(await auth().updateUser({ password }));
    },
    touches: [],
    onDone: () => enter(brought.next),
  });
  const intro = choosesPassword ? (type === "invite" ? texts.invited : texts.opened) : texts.confirm;
  return (
    <Outside title={choosesPassword ? texts.choosePassword : texts.account} intro={intro}>
      <form
        noValidate
        className="flex flex-col gap-4"
        onSubmit={(event) => {
          event.preventDefault();
          void form.submit();
        }}
      >
        {form.error && <Callout tone="failed" title={form.error} />}
        {choosesPassword && (
          <Field form={form} name="password" label={texts.newPassword} hint={texts.passwordHint}>
            {(bind) => <Input type="password" autoComplete="new-password" autoFocus {...bind} />}
          </Field>
        )}
        <Button kind="primary" type="submit" isBusy={form.isBusy}>
          {texts.goOn}
        </Button>
      </form>
    </Outside>
  );
}

async function open({ code, tokenHash, type }: Brought): Promise<void> {
  if (code !== null) {
    orThrow(await auth().exchangeCodeForSession(code));
  } else if (tokenHash !== null) {
    orThrow(await auth().verifyOtp({ token_hash: tokenHash, type: type as EmailOtpType }));
  }
}
