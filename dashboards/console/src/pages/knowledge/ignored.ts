import ignore from "ignore";

/** Reads the `.gitignore` files of a chosen folder. Returns a test for the paths to skip. */
export async function readIgnored(given: readonly File[]): Promise<(path: string) => boolean> {
  // Git ignores case on macOS and Windows.
  const rules = ignore({ ignorecase: true, allowRelativePaths: true }).add("node_modules/");
  const files = given.filter(({ name }) => name === ".gitignore");
  // The rules of inner folders come last, and win.
  files.sort((one, other) => one.webkitRelativePath.length - other.webkitRelativePath.length);
  for (const file of files) {
    const folder = file.webkitRelativePath.split("/").slice(1, -1);
    const prefix = folder.map((name) => `${name.replace(/[[\]*\\]/g, "\\$&")}/`).join("");
    const lines = (await file.text()).split(/\r?\n/).filter((line) => !/^(#|\s*$)/.test(line));
    rules.add(lines.map((line) => below(prefix, line)));
  }
  return (path) => rules.ignores(path);
}

/** Rewrites a folder's rule as a rule of the chosen folder. */
function below(prefix: string, rule: string): string {
  const negation = rule.startsWith("!") ? "!" : "";
  const pattern = rule.slice(negation.length);
  const isAnchored = pattern.trimEnd().slice(0, -1).includes("/");
  return `${negation}/${prefix}${isAnchored ? pattern.replace(/^\//, "") : `**/${pattern}`}`;
}
