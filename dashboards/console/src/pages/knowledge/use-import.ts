import { useRef, useState } from "react";
import { api, explain, refetch } from "@/api";
import { texts } from "@/texts/knowledge";
import { useConfirm, wouldOverwrite } from "@/ui";
import { inCollection } from "./document";
import { type ChosenFile, documentOf, read } from "./files";

export interface ImportedFile extends ChosenFile {
  state: "queued" | "working" | "done" | "failed";
  problem?: string | undefined;
}

/** Adds files one after the other. One that fails keeps none of the others. It asks once before it replaces any. */
export function useImport() {
  const [files, setFiles] = useState<ImportedFile[]>([]);
  const [isBusy, setBusy] = useState(false);
  const isStopped = useRef(false);
  const confirm = useConfirm();

  const set = (path: string, changes: Partial<ImportedFile>) =>
    setFiles((all) => all.map((it) => (it.path === path ? { ...it, ...changes } : it)));

  /** Returns the files that would replace a document. */
  async function addAll(chosen: readonly ChosenFile[], collection: string, overwrite: boolean): Promise<ChosenFile[]> {
    const taken: ChosenFile[] = [];
    for (const it of chosen) {
      if (isStopped.current) return [];
      set(it.path, { state: "working" });
      try {
        await add(it, collection, overwrite);
        set(it.path, { state: "done", problem: undefined });
      } catch (error) {
        if (wouldOverwrite(error)) taken.push(it);
        set(it.path, { state: "failed", problem: explain(error) });
      }
    }
    return taken;
  }

  async function run(chosen: readonly ChosenFile[], collection: string): Promise<void> {
    setBusy(true);
    const taken = await addAll(chosen, collection, false);
    const sources = taken.map(({ path }) => `${collection}/${path}`);
    if (taken.length > 0 && (await confirm(texts.overwriteFiles(sources)))) await addAll(taken, collection, true);
    setBusy(false);
    await refetch(["knowledge"]);
  }

  return {
    files,
    isBusy,
    start: (chosen: readonly ChosenFile[], collection: string) => {
      isStopped.current = false;
      setFiles(chosen.map((it) => ({ ...it, state: "queued" })));
      void run(chosen, collection);
    },
    /** Those that failed, and those that it did not come to. */
    goOn: (collection: string) => {
      isStopped.current = false;
      void run(
        files.filter(({ state }) => state !== "done"),
        collection,
      );
    },
    stop: () => {
      isStopped.current = true;
    },
  };
}

async function add(it: ChosenFile, collection: string, overwrite: boolean): Promise<void> {
  const body = {
    ...documentOf(it.path, await read(it)),
    source: `${collection}/${it.path}`,
    metadata: inCollection(collection),
    overwrite,
  };
  await api.post("/api/knowledge", { body });
}
