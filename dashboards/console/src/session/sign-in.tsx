import { useQuery } from "@tanstack/react-query";
import { AuthError } from "@supabase/supabase-js";
import { useState } from "react";
import { auth } from "@/api/auth";
import { basePath, projectPath } from "@/lib/base-path";
import { config } from "@/lib/config";
import { useSearch } from "@/routing/url";
import { texts } from "@/texts/session";
import { Button } from "@/ui/button";
import { Callout } from "@/ui/callout";
import { Field } from "@/ui/field";
import { useForm } from "@/ui/form";
import { Input } from "@/ui/input";
import { GithubMark } from "./github-mark";
import { enter } from "./idle";
import { Outside } from "./layout";
import { wayBack } from "./session";

/** Where mailed links and GitHub lead back to: the API allows `/login` and all below it. */
function landing(next: string, more: Record<string, string> = {}): string {
  const query = new URLSearchParams({ next: projectPath + next, ...more });
  return `${location.origin}${basePath}/login/link?${query.toString()}`;
}

/** Throws what supabase-js hands back. */
export function orThrow<T extends { error: AuthError | null }>(answer: T): T {
  if (answer.error) throw answer.error;
  return answer;
}

export function SignInPage() {
  const { next, ended } = useSearch();
  const [isRecovering, setRecovering] = useState(false);
  const back = wayBack(next);
  if (isRecovering) return <Recovery next={back} onBack={() => setRecovering(false)} />;
  return (
    <Outside title={texts.title} intro={texts.subtitle}>
      {ended && <Callout tone="info" title={texts.expired} />}
      <PasswordForm next={back} onForgotten={() => setRecovering(true)} />
      <Github next={back} />
    </Outside>
  );
}

function PasswordForm({ next, onForgotten }: { next: string; onForgotten: () => void }) {
  const form = useForm({
    initial: { email: "", password: "" },
    check: ({ email, password }) => ({
      email: email ? undefined : texts.missing.email,
      password: password ? undefined : texts.missing.password,
    }),
    submit: async (values) => {
      const answer = await auth().signInWithPassword(values);
      if (answer.error?.code === "invalid_credentials") throw new Error(texts.refused);
      return orThrow(answer);
    },
    touches: [],
    onDone: () => enter(next),
  });
  return (
    <form
      noValidate
      className="flex flex-col gap-4"
      onSubmit={(event) => {
        event.preventDefault();
        void form.submit();
      }}
    >
      {form.error && <Callout tone="failed" title={form.error} />}
      <Field form={form} name="email" label={texts.email}>
        {(bind) => <Input type="email" autoComplete="username" autoFocus {...bind} />}
      </Field>
      <div className="relative">
        <Field form={form} name="password" label={texts.password}>
          {(bind) => <Input type="password" autoComplete="current-password" {...bind} />}
        </Field>
        <button
          type="button"
          onClick={onForgotten}
          className="absolute top-0 right-0 rounded text-sm text-accent-ink hover:underline"
        >
          {texts.forgotten}
        </button>
      </div>
      <Button kind="primary" type="submit" isBusy={form.isBusy}>
        {texts.signIn}
      </Button>
    </form>
  );
}

function Github({ next }: { next: string }) {
  const ways = useQuery({
    queryKey: ["sign-in"],
    queryFn: async () => {
      const { supabase_url, supabase_anon_key } = config();
      const headers = { apikey: supabase_anon_key };
      const answer = await fetch(`${supabase_url}/auth/v1/settings`, { headers });
      return (await answer.json()) as { external?: { github?: boolean } };
    },
  });
  if (!ways.data?.external?.github) return null;
  return (
    <>
      <div className="flex items-center gap-3 text-xs text-muted before:grow before:border-t after:grow after:border-t">
        {texts.or}
      </div>
      <Button
        onClick={() => {
          const options = { redirectTo: landing(next) };
          void auth().signInWithOAuth({ provider: "github", options });
        }}
      >
        <GithubMark />
        {texts.github}
      </Button>
    </>
  );
}

function Recovery({ next, onBack }: { next: string; onBack: () => void }) {
  const [isSent, setSent] = useState(false);
  const form = useForm({
    initial: { email: "" },
    check: ({ email }) => ({ email: email ? undefined : texts.missing.email }),
    submit: async ({ email }) => {
      const redirectTo = landing(next, { set: "password" });
      return orThrow(await auth().resetPasswordForEmail(email, { redirectTo }));
    },
    touches: [],
    onDone: () => setSent(true),
  });
  return (
    <Outside title={texts.recovery} intro={texts.recoveryBody}>
      {isSent ? (
        <Callout tone="info" title={texts.sent} />
      ) : (
        <form
          noValidate
          className="flex flex-col gap-4"
          onSubmit={(event) => {
            event.preventDefault();
            void form.submit();
          }}
        >
          {form.error && <Callout tone="failed" title={form.error} />}
          <Field form={form} name="email" label={texts.email}>
            {(bind) => <Input type="email" autoComplete="username" autoFocus {...bind} />}
          </Field>
          <Button kind="primary" type="submit" isBusy={form.isBusy}>
            {texts.sendLink}
          </Button>
        </form>
      )}
      <Button kind="quiet" onClick={onBack}>
        {texts.backToSignIn}
      </Button>
    </Outside>
  );
}
