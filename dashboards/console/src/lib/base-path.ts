/** The path that the console is served below: `/devart`, or empty. The API writes it into index.html. */
export const basePath = (
  document.querySelector<HTMLMetaElement>('meta[name="base-path"]')?.content ?? ""
).replace(/\/$/, "");

/** The project in the URL, `/p/NAME/tasks`. Switching loads the page again, so that no cached row is left. */
export const projectName = /^\/p\/([^/]+)/.exec(location.pathname.slice(basePath.length))?.[1] ?? null;

export const projectPath = projectName === null ? "" : `/p/${projectName}`;

/** A page of the current project as the browser needs it. The router does this for its own links. */
export function withBase(path: string): string {
  return basePath + projectPath + path;
}

/** A page of any project. */
export function inProject(name: string, path: string): string {
  return basePath + (name === "default" ? "" : `/p/${name}`) + path;
}

/** The current path, without the base path and the project. */
export function currentPath(): string {
  return location.pathname.slice(basePath.length + projectPath.length) || "/";
}
