// Refuses a server that is older than this SDK.
import { ApiError } from "./errors.js";

/** The version in package.json. */
export const VERSION = "0.13.0";
export const CHECK_PATH = "/healthz";
// With a request id, it identifies a response that has no version as the API's.
const PERMISSIONS_POLICY = "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()";

// A process checks a URL once for all its clients.
const accepted = new Set<string>();

/** Remembers only a success, so that a client works once its server is back or upgraded. */
export class VersionCheck {
  #running: Promise<void> | undefined;

  constructor(private readonly url: string) {}

  /** Whether the next request must `run` the check. */
  get isDue(): boolean {
    return !accepted.has(this.url);
  }

  /**
   * Compares the versions, and throws if the server is older. A response that does not tell leaves the check due.
   * `signal` ends only this caller's wait, since others share the request.
   */
  run(readHeaders: () => Promise<Headers>, signal?: AbortSignal): Promise<void> {
    const running = (this.#running ??= readHeaders()
      .then((it) => {
        if (checkServer(it)) this.accept();
      })
      .finally(() => (this.#running = undefined)));
    return new Promise((resolve, reject) => {
      const leave = () => resolve();
      signal?.addEventListener("abort", leave);
      void running.then(resolve, reject).finally(() => signal?.removeEventListener("abort", leave));
    });
  }

  /** Ends the check. A server that responds behind a proxy that hides the version passes. */
  accept(): void {
    accepted.add(this.url);
  }
}

/** Throws if the server is older. Returns false if the response does not tell. */
function checkServer(headers: Headers): boolean {
  const version = headers.get("Devart-Version");
  if (version === null) {
    if (headers.get("Permissions-Policy") !== PERMISSIONS_POLICY || !headers.has("X-Request-Id")) return false;
  } else {
    const [[major, minor], [ownMajor, ownMinor]] = [release(version), release(VERSION)];
    if (Number.isNaN(major)) return false;
    if ((major - ownMajor || minor - ownMinor) >= 0) return true;
  }
  const versions = `its version is ${version ?? "0.11.0 or earlier"}, and this program's is ${VERSION}`;
  throw new ApiError("server_too_old", 501, `upgrade the server first: ${versions}`);
}

function release(version: string): [major: number, minor: number] {
  const [, major, minor] = /^(\d+)\.(\d+)(?:\.|$)/.exec(version) ?? [];
  return [Number(major), Number(minor)];
}
