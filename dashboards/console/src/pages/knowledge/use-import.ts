import { useRef, useState } from "react";
import { api, explain, refetch } from "@/api";
import { inCollection } from "./document";
import { type ChosenFile, documentOf, read } from "./files";

export interface ImportedFile extends ChosenFile {
  state: "queued" | "working" | "done" | "failed";
  problem?: string;
}

/** Adds files one after the other. One that fails keeps none of the others. */
export function useImport() {
  const [files, setFiles] = useState<ImportedFile[]>([]);
  const [isBusy, setBusy] = useState(false);
  const isStopped = useRef(false);

  const set = (path: string, changes: Partial<ImportedFile>) =>
    setFiles((all) => all.map((it) => (it.path === path ? { ...it, ...changes } : it)));

  async function run(chosen: readonly ChosenFile[], collection: string): Promise<void> {
    setBusy(true);
    for (const it of chosen) {
      if (isStopped.current) break;
      set(it.path, { state: "working" });
      const problem = await add(it, collection).then(() => null, explain);
      set(it.path, problem === null ? { state: "done" } : { state: "failed", problem });
    }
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

async function add(it: ChosenFile, collection: string): Promise<void> {
  const body = {
    ...documentOf(it.path, await read(it)),
    source: `${collection}/${it.path}`,
    metadata: inCollection(collection),
  };
  await api.post("/api/knowledge", { body });
}
