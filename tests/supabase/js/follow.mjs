// Follows urgent tasks as a page does, and writes a line for whatever it learns.

import { createClient } from "@supabase/supabase-js";

const { SERVICE_URL, TOKEN, VERSION } = process.env;
const say = (line) => console.log(JSON.stringify(line));

const client = createClient(SERVICE_URL, "sb_publishable_tests", {
  accessToken: async () => TOKEN,
  realtime: { vsn: VERSION },
});
const wanted = { event: "*", schema: "devart", table: "tasks", filter: "priority=in.(HIGH,CRITICAL)" };

client
  .channel("board")
  .on("postgres_changes", wanted, (change) => say({ change }))
  .on("system", {}, (system) => say({ system }))
  .subscribe((status, error) => say({ status, error: error?.message }));
