// Refuses a server that is older than this SDK.
import { ApiError } from "./errors.js";

/** The version in package.json. */
export const VERSION = "0.12.0";
/** The OpenAPI document, whose `info.version` is the server's. */
export const DOCUMENT_PATH = "/api/openapi.json";

export type Document = { info?: { version?: unknown } } | null | undefined;

// The document is large, so a process reads it once for all its clients of a URL.
const accepted = new Set<string>();

/** Remembers only a success, so that a client works once its server is back or upgraded. */
export class VersionCheck {
  #running: Promise<void> | undefined;

  constructor(private readonly url: string) {}

  /** Whether the next request must `run` the check. */
  get isDue(): boolean {
    return !accepted.has(this.url);
  }

  /** Compares the versions, and throws if the server is older. A document without one leaves the check due. */
  run(readDocument: () => Promise<Document>): Promise<void> {
    return (this.#running ??= readDocument()
      .then((it) => this.#compare(String(it?.info?.version)))
      .finally(() => (this.#running = undefined)));
  }

  /** Ends the check. A server that responds behind a proxy that hides the document passes. */
  accept(): void {
    accepted.add(this.url);
  }

  #compare(version: string): void {
    const [[major, minor], [ownMajor, ownMinor]] = [release(version), release(VERSION)];
    if (Number.isNaN(major)) return;
    if ((major - ownMajor || minor - ownMinor) < 0) {
      const cause = `the server at ${this.url} has devart ${version}, which is older than this SDK, ${VERSION}`;
      throw new ApiError("server_too_old", 501, `${cause}: upgrade the server first`);
    }
    this.accept();
  }
}

function release(version: string): [major: number, minor: number] {
  const [, major, minor] = /^(\d+)\.(\d+)/.exec(version) ?? [];
  return [Number(major), Number(minor)];
}
