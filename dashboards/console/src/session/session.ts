import { accessToken, auth, forgetSession } from "@/api/auth";
import { onUnauthenticated } from "@/api/client";
import { queryClient } from "@/api/queries";
import { currentPath, withBase } from "@/lib/base-path";

export async function isSignedIn(): Promise<boolean> {
  return (await accessToken()) !== null;
}

/** Where sign-in leads back to: a path of this console, nothing else. */
export function wayBack(next: string | undefined): string {
  try {
    // Asked of the parser that browsers use: they pass over tabs, and read `\` as `/`.
    const { origin, pathname, search, hash } = new URL(next ?? "/", location.origin);
    const isHere = origin === location.origin && !pathname.startsWith("//");
    return isHere ? pathname + search + hash : "/";
  } catch {
    return "/";
  }
}

let isLeaving = false;

export async function signOut(): Promise<void> {
  // Or `watchSession` would take it for a session that has expired.
  isLeaving = true;
  await forgetSession();
  leave({});
}

/** For who did not ask for it: signed in again, they go on where they were. */
export async function endSession(): Promise<void> {
  const back = wayHere();
  await forgetSession();
  leave(back);
}

function wayHere() {
  return { next: currentPath() + location.search, ended: "1" };
}

/** To the sign-in page; whatever was loaded belongs to the one who leaves. */
function leave(search: Record<string, string>): void {
  queryClient.clear();
  const query = new URLSearchParams(search).toString();
  location.assign(withBase(`/login${query && `?${query}`}`));
}

/** Sessions end elsewhere, too: in another tab, by an admin, after a month. */
export function watchSession(): void {
  const end = () => {
    const isOutside = /^\/login(\/|$)/.test(currentPath());
    if (isLeaving || isOutside) return;
    isLeaving = true;
    leave(wayHere());
  };
  onUnauthenticated(() => {
    void auth().refreshSession()
      .then(({ error }) => error && end());
  });
  auth().onAuthStateChange((event) => {
    if (event === "SIGNED_OUT") end();
  });
}
