import { projectName } from "./base-path";
import { config } from "./config";

const UNKNOWN = "–";

/** The ledger counts millionths of a dollar. */
const MOST_DECIMALS = 6;

function dollarFormat(least: number, most: number): Intl.NumberFormat {
  const digits = { minimumFractionDigits: least, maximumFractionDigits: most };
  return new Intl.NumberFormat("en", { style: "currency", currency: "USD", ...digits });
}

/** By the most decimals shown, from two. */
const dollars = [2, 3, 4, 5, 6].map((most) => dollarFormat(2, most));
const millionths = dollarFormat(MOST_DECIMALS, MOST_DECIMALS);
const counts = new Intl.NumberFormat("en", { maximumFractionDigits: 2 });
const days = new Intl.DateTimeFormat("en", { dateStyle: "medium" });
const moments = new Intl.DateTimeFormat("en", {
  year: "numeric",
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
  timeZoneName: "short",
});

type Maybe<T> = T | null | undefined;

/** To the cent, or to two significant digits if that is more: `$12.30`, `$0.034`, `$0.00052`. */
export function formatMoney(usd: Maybe<number>): string {
  return usd === null || usd === undefined ? UNKNOWN : withDecimals(usd, decimalsOf(usd));
}

/** Two amounts that are compared, with as many digits as it takes to tell them apart. */
export function formatMoneyPair(one: number, other: number): [string, string] {
  const decimals = Math.max(decimalsOf(one), decimalsOf(other), decimalsOf(other - one));
  return [withDecimals(one, decimals), withDecimals(other, decimals)];
}

function decimalsOf(usd: number): number {
  const amount = Number(Math.abs(usd).toFixed(MOST_DECIMALS));
  if (amount === 0) return 2;
  return Math.min(Math.max(1 - Math.floor(Math.log10(amount)), 2), MOST_DECIMALS);
}

function withDecimals(usd: number, decimals: number): string {
  // Sums of floats can miss zero by a tiny amount, which must not print as -$0.00.
  return (dollars[decimals - 2] ?? millionths).format(Math.abs(usd) < 5e-7 ? 0 : usd);
}

export function formatExactMoney(usd: number): string {
  return millionths.format(usd);
}

export function formatCount(value: Maybe<number>): string {
  return value === null || value === undefined ? UNKNOWN : counts.format(value);
}

/** An amount of a policy's total, which has no unit. */
export function formatAmount(value: number): string {
  return value.toLocaleString("en", { maximumFractionDigits: MOST_DECIMALS });
}

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** `840 ms`, `3.2 s`, `4 m 12 s`, `2 h 5 m`, `3 d 4 h`. */
export function formatDuration(ms: Maybe<number>): string {
  if (ms === null || ms === undefined || Number.isNaN(ms)) return UNKNOWN;
  const length = Math.max(0, ms);
  if (length < SECOND) return `${Math.round(length)} ms`;
  if (length < 10 * SECOND) return `${(Math.floor(length / 100) / 10).toFixed(1)} s`;
  if (length < MINUTE) return `${Math.floor(length / SECOND)} s`;
  if (length < HOUR) return two(length, MINUTE, "m", SECOND, "s");
  if (length < DAY) return two(length, HOUR, "h", MINUTE, "m");
  return two(length, DAY, "d", HOUR, "h");
}

function two(length: number, unit: number, name: string, part: number, partName: string): string {
  const rest = Math.floor((length % unit) / part);
  const whole = `${Math.floor(length / unit)} ${name}`;
  return rest === 0 ? whole : `${whole} ${rest} ${partName}`;
}

/** `now`, `5 m ago`, `in 3 h`; further away the day. */
export function formatTime(at: Maybe<string | number>, now = Date.now()): string {
  if (at === null || at === undefined) return UNKNOWN;
  const moment = typeof at === "number" ? at : Date.parse(at);
  if (Number.isNaN(moment)) return UNKNOWN;
  const distance = Math.abs(now - moment);
  if (distance < 5 * SECOND) return "now";
  if (distance > 30 * DAY) return days.format(moment);
  const unit = [DAY, HOUR, MINUTE, SECOND].find((it) => distance >= it) ?? SECOND;
  const name = { [DAY]: "d", [HOUR]: "h", [MINUTE]: "m", [SECOND]: "s" }[unit];
  const amount = `${Math.floor(distance / unit)} ${name}`;
  return moment > now ? `in ${amount}` : `${amount} ago`;
}

export function formatExactTime(at: string | number): string {
  const moment = typeof at === "number" ? at : Date.parse(at);
  return Number.isNaN(moment) ? String(at) : moments.format(moment);
}

export function formatSize(characters: number): string {
  if (characters < 1024) return `${characters} B`;
  if (characters < 1024 * 1024) return `${Math.round(characters / 1024)} KB`;
  return `${(characters / 1024 / 1024).toFixed(1)} MB`;
}

/** One word of a command that people paste into a shell. */
export function shellWord(text: string): string {
  return /^[\w./=@:-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** As the console suggests them, these commands are about the whole installation. */
const WITHOUT_PROJECT = /^(demo|logs|model|outbox|user|login|github app-manifest)\b/;

/** A devart command for the current project. In a clone, it is pasted in the clone's root. */
export function devartCommand(...words: readonly string[]): string {
  const program = config().is_clone ? ".devart/bin/devart" : "devart";
  const project = projectName === null || WITHOUT_PROJECT.test(words.join(" ")) ? [] : ["--project", projectName];
  return [program, ...project, ...words].map(shellWord).join(" ");
}

/** A repository's name, also if the user pasted its address. */
export function repositoryName(text: string): string {
  const [, path] = /^(?:https?:\/\/[^/]+\/|git@[^:]+:)(.*?)(?:\.git)?\/?$/.exec(text.trim()) ?? [];
  return path ?? text.trim().replace(/\/$/, "");
}

/** A workflow file for a suggested command. Only a clone has the example. */
export function workflowFile(): string {
  return config().is_clone ? "agents/examples/research/workflow.yaml" : "workflow.yaml";
}

/** Says how to make the App at GitHub, for where GitHub reaches the API; from here it may reach nothing. */
export function githubCommand(apiUrl: string): string {
  const isLocal = /^https?:\/\/(localhost|127\.|\[::1\])/.test(apiUrl);
  return devartCommand("github", "app-manifest", "--url", isLocal ? "https://devart.example.org" : apiUrl);
}

/** An address from data, if a click on it can only open a page. */
export function safeUrl(text: Maybe<string>): string | undefined {
  if (!text) return undefined;
  try {
    const { protocol, href } = new URL(text);
    return protocol === "https:" || protocol === "http:" ? href : undefined;
  } catch {
    return undefined;
  }
}
