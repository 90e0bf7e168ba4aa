import type { RealtimeClient } from "@supabase/supabase-js";
import { accessToken, auth } from "@/api/auth";
import { projectName } from "@/lib/base-path";
import { config } from "@/lib/config";
import { readAnswer } from "@/lib/json";

let client: Promise<RealtimeClient> | null = null;

/** Supabase's own Realtime cannot select a project, and would send another one's rows. */
export function canFollow(): boolean {
  return (projectName ?? "default") === "default" || config().supabase_url === config().api_url;
}

/** The realtime part of supabase-js, loaded after the first page. */
export function socket(): Promise<RealtimeClient> {
  client ??= connect();
  return client;
}

async function connect(): Promise<RealtimeClient> {
  const { RealtimeClient } = await import("./client");
  const { supabase_url, supabase_anon_key } = config();
  const made = new RealtimeClient(`${supabase_url.replace(/^http/, "ws")}/realtime/v1`, {
    params: { apikey: supabase_anon_key, ...(projectName !== null && { project: projectName }) },
    accessToken,
    // Of messages in JSON there is no other version; rows are shown as exactly as answers are.
    vsn: "2.0.0",
    decode: (message, done) => {
      const [join_ref, ref, topic, event, payload] = readAnswer(message as string) as unknown[];
      done({ join_ref, ref, topic, event, payload } as Parameters<typeof done>[0]);
    },
  });
  // Channels join with what is known by then.
  await made.setAuth();
  auth().onAuthStateChange((event) => {
    if (event === "TOKEN_REFRESHED" || event === "SIGNED_IN") void made.setAuth();
  });
  return made;
}
