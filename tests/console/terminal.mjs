// The devart command, as an operator on the server and as a user on a laptop.

import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { after } from "node:test";
import { promisify } from "node:util";

const { API_URL, DEVART, PATH } = process.env;
const run = promisify(execFile);
const end = new AbortController();

export const HOME = mkdtempSync(`${tmpdir()}/devart-terminal-`);
after(() => {
  end.abort();
  rmSync(HOME, { recursive: true });
});

/** Runs without the database. The promise's `child` is the process. */
export function onLaptop(command, variables = {}) {
  const env = { PATH, HOME, DEVART_ROOT: HOME, ...variables };
  return run(DEVART, command.split(" "), { env, cwd: HOME, signal: end.signal });
}

/** Runs with the database, and returns the output. */
export async function onServer(command) {
  const { DATABASE_URL, SUPABASE_JWT_SECRET } = process.env;
  return (await onLaptop(command, { API_URL, DATABASE_URL, SUPABASE_JWT_SECRET })).stdout;
}
