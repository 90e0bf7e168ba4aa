import { AuthClient } from "@supabase/supabase-js";
import { config } from "@/lib/config";

type Auth = InstanceType<typeof AuthClient>;

const STORAGE_KEY = "devart.session";

let client: Auth | null = null;

/** Sessions: the part of supabase-js that the first page needs. `createClient` would bring all parts. */
export function auth(): Auth {
  client ??= new AuthClient({ ...common(), storageKey: STORAGE_KEY, flowType: "pkce" });
  return client;
}

function common() {
  const { supabase_url, supabase_anon_key } = config();
  return {
    url: `${supabase_url}/auth/v1`,
    // Spelt as auth-js spells it, which puts the session's token in its place.
    headers: { apikey: supabase_anon_key, Authorization: `Bearer ${supabase_anon_key}` },
    // A mailed link is used when its reader presses a button: see AccountPage.
    detectSessionInUrl: false,
  };
}

/**
 * Asks for a link that works in any browser, which one with a PKCE challenge does not. Supabase needs the
 * challenge for its default email, and devart's template for it has a link for any browser.
 */
export function askForReset(email: string, redirectTo: string) {
  const isOwnIssuer = config().supabase_url === config().api_url;
  const asker = isOwnIssuer
    ? new AuthClient({ ...common(), storageKey: "devart.reset", flowType: "implicit", persistSession: false, autoRefreshToken: false })
    : auth();
  return asker.resetPasswordForEmail(email, { redirectTo });
}

/** Signs out here: other browsers of the same person go on. */
export async function forgetSession(): Promise<void> {
  const { error } = await auth().signOut({ scope: "local" });
  // Who leaves while devart is away has left all the same.
  if (error) localStorage.removeItem(STORAGE_KEY);
}

/** Whether there is a session, good or not. */
export function hasSession(): boolean {
  return localStorage.getItem(STORAGE_KEY) !== null;
}

/** For the API; refreshed when it is about to end. Null: nobody is signed in. */
export async function accessToken(): Promise<string | null> {
  const { data } = await auth().getSession();
  return data.session?.access_token ?? null;
}
