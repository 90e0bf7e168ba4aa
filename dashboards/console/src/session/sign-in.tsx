import type { AuthError, Provider } from "@supabase/supabase-js";
import { useState } from "react";
import { askForReset, auth } from "@/api/auth";
import { useSignInMethods } from "@/api/sign-in-methods";
import { basePath, projectPath } from "@/lib/base-path";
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
      <Methods next={back} onForgotten={() => setRecovering(true)} />
    </Outside>
  );
}

function PasswordForm({ next, onForgotten }: { next: string; onForgotten?: () => void }) {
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
          hidden={!onForgotten}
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

function Methods({ next, onForgotten }: { next: string; onForgotten: () => void }) {
  const { isFetched, hasPasswords, hasGithub, oidcName } = useSignInMethods();
  const [isAdminRecovery, setAdminRecovery] = useState(false);
  if (!isFetched) return null;
  const leaveFor = (provider: string) => {
    void auth().signInWithOAuth({ provider: provider as Provider, options: { redirectTo: landing(next) } });
  };
  const hasProvider = hasGithub || oidcName !== null;
  if (!hasPasswords && (isAdminRecovery || !hasProvider)) {
    return (
      <>
        <Callout tone="info" title={texts.adminRecovery}>
          {texts.adminRecoveryBody}
        </Callout>
        <PasswordForm next={next} />
        {hasProvider && (
          <Button kind="quiet" onClick={() => setAdminRecovery(false)}>
            {texts.backToSignIn}
          </Button>
        )}
      </>
    );
  }
  return (
    <>
      {hasProvider && (
        <div className="flex flex-col gap-3">
          {oidcName !== null && <Button onClick={() => leaveFor("oidc")}>{texts.continueWith(oidcName)}</Button>}
          {hasGithub && (
            <Button onClick={() => leaveFor("github")}>
              <GithubMark />
              {texts.github}
            </Button>
          )}
        </div>
      )}
      {hasProvider && hasPasswords && (
        <div className="flex items-center gap-3 text-xs text-muted before:grow before:border-t after:grow after:border-t">
          {texts.or}
        </div>
      )}
      {hasPasswords ? (
        <PasswordForm next={next} onForgotten={onForgotten} />
      ) : (
        <Button kind="quiet" onClick={() => setAdminRecovery(true)}>
          {texts.adminRecovery}
        </Button>
      )}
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
      return orThrow(await askForReset(email, redirectTo));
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
