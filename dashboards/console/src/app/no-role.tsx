import { useQuery } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { apiQuery } from "@/api/queries";
import type { Schemas } from "@/api/types";
import { useTitle } from "@/lib/title";
import { texts } from "@/texts/app";

const POLL_MS = 5_000;

/** The only page of a user who has no role in any project. It gives way once they get one. */
export function NoRole({ me, account }: { me: Schemas["Me"]; account: ReactNode }) {
  useQuery({ ...apiQuery("/api/me"), refetchInterval: POLL_MS });
  useTitle(texts.noRole);
  // The API leaves out an empty list.
  const admins = (me.admins_to_ask as string[] | undefined) ?? [];
  return (
    <>
      <header className="flex h-11 items-center justify-between border-b px-4">
        <span className="text-base font-medium">devart</span>
        {account}
      </header>
      <main className="mx-auto flex max-w-md flex-col items-center gap-3 px-4 py-24 text-center wrap-anywhere">
        <h1 className="text-xl font-medium">{texts.noRole}</h1>
        <p className="text-muted">{texts.askAdmin(me.email ?? me.id)}</p>
        {admins.map((email) => (
          <a key={email} href={`mailto:${encodeURIComponent(email).replace("%40", "@")}`} className="rounded text-accent-ink underline">
            {email}
          </a>
        ))}
      </main>
    </>
  );
}
