import { api } from "@/api";
import { texts } from "@/texts/knowledge";
import { useAction, useConfirm } from "@/ui";
import type { Document } from "./document";

/** Deletes documents, after a question. */
export function useRemoval() {
  const confirm = useConfirm();
  const action = useAction({
    run: async (documents: Pick<Document, "id">[]) => {
      for (const { id } of documents) await api.delete("/api/knowledge/{id}", { path: { id } });
    },
    touches: ["knowledge"],
    done: (_, documents) => texts.removed(documents.length),
  });
  return {
    isBusy: action.isBusy,
    /** True: they are being deleted. */
    remove: async (documents: Pick<Document, "id" | "title">[]): Promise<boolean> => {
      const [first] = documents;
      const isOne = documents.length === 1 && first;
      const sure = await confirm({
        title: texts.removeTitle(isOne ? `“${first.title}”` : texts.count(documents.length)),
        body: texts.removeBody,
        action: texts.removeAction(documents.length),
      });
      if (sure) action.start(documents);
      return sure !== null;
    },
  };
}
