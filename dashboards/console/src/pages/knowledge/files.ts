import { isMap, parseDocument } from "yaml";
import { texts } from "@/texts/knowledge";
import { csvText } from "./csv";
import { decode } from "./decode";
import { MOST_BYTES } from "./document";

/** A file that people chose, by its path below the folder that they chose. */
export interface ChosenFile {
  path: string;
  file: File;
}

export interface Chosen {
  files: ChosenFile[];
  /** The paths of files in other formats. */
  leftOut: string[];
  /** The number of files that Git ignores, or in `node_modules`. */
  ignored?: number;
  /** Of the folder, if it was one. */
  folder: string | null;
}

const readable = /\.(md|mdx|markdown|rst|txt|text|csv|tsv)$/i;

/** Those that can be imported, in the order of their paths; hidden ones never. */
export function choose(given: readonly File[], isIgnored?: (path: string) => boolean): Chosen {
  const all = given.map((file) => {
    const [folder, ...path] = file.webkitRelativePath.split("/");
    return { folder, path: path.join("/") || file.name, file };
  });
  const visible = all.filter(({ path }) => !/(^|\/)\./.test(path));
  const seen = visible.filter(({ path }) => !isIgnored?.(path));
  const files = seen.filter(({ path }) => readable.test(path));
  return {
    files: files
      .map(({ path, file }) => ({ path, file }))
      .sort((one, other) => (one.path < other.path ? -1 : 1)),
    leftOut: seen.map(({ path }) => path).filter((path) => !readable.test(path)),
    ...(seen.length < visible.length && { ignored: visible.length - seen.length }),
    folder: all[0]?.folder || null,
  };
}

/** A document's title and text. The title comes from its front matter, its first heading, or its file name. */
export function documentOf(path: string, text: string): { title: string; content: string } {
  const [whole = "", yaml = ""] = /^---\r?\n(.*?)\r?\n---(?:\r?\n|$)/s.exec(text) ?? [];
  const { errors, contents } = parseDocument(yaml, { schema: "failsafe" });
  const matter = errors.length === 0 && isMap(contents) ? contents : null;
  const content = matter ? text.slice(whole.length) : text;
  const given: unknown = matter?.get("title");
  const heading = /^# (.+)$/m.exec(content)?.[1]?.trim();
  const name = path.split("/").at(-1)?.replace(readable, "");
  const title = (typeof given === "string" && given.trim()) || heading || name || path;
  return { title: title.slice(0, 500), content: /\.[ct]sv$/i.test(path) ? csvText(content) : content };
}

/** The file's text. Throws what is wrong with it. */
export async function read({ file }: ChosenFile): Promise<string> {
  if (file.size > MOST_BYTES) throw new Error(texts.tooLarge);
  const content = decode(new Uint8Array(await file.arrayBuffer()));
  if (content.trim() === "") throw new Error(texts.isEmpty);
  return content;
}
