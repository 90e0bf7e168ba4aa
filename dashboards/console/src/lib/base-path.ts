/** The path that the console is served below: `/devart`, or empty. The API writes it into index.html. */
export const basePath = (
  document.querySelector<HTMLMetaElement>('meta[name="base-path"]')?.content ?? ""
).replace(/\/$/, "");

/** A path of the console as the browser needs it. The router does this for its own links. */
export function withBase(path: string): string {
  return basePath + path;
}

/** The current path, without the base path. */
export function currentPath(): string {
  return location.pathname.slice(basePath.length) || "/";
}
