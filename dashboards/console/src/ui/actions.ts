import { useMutation } from "@tanstack/react-query";
import { explain } from "@/api/problem";
import { refetch, type Resource } from "@/api/queries";
import { newKey } from "@/lib/key";
import { patchRows } from "@/live/list";
import { ifDeliberate } from "./deliberate";
import { Declined } from "./overwrite";
import { toast } from "./toast";

interface ActionOptions<I, A> {
  /** `key` is for `api.post(..., { key })`. */
  run: (input: I, key: string) => Promise<A>;
  /** What is shown differently afterwards: `["tasks", "inbox"]`. */
  touches: readonly Resource[];
  /** What a toast says then. */
  done?: string | ((answer: A, input: I) => string);
  onDone?: (answer: A, input: I) => void;
}

export interface Action<I> {
  start: (input: I) => void;
  isBusy: boolean;
}

/** Something that a button does. A refusal is told in a toast. */
export function useAction<I = void, A = unknown>(options: ActionOptions<I, A>): Action<I> {
  const mutation = useMutation({
    mutationFn: (input: I) => options.run(input, newKey()),
    onSuccess: async (answer, input) => {
      for (const resource of options.touches) patchRows(`/api/${resource}`, [answer]);
      const { done } = options;
      if (done !== undefined) {
        toast({ title: typeof done === "string" ? done : done(answer, input), kind: "done" });
      }
      options.onDone?.(answer, input);
      await refetch(options.touches);
    },
    onError: (error) => {
      if (!(error instanceof Declined)) toast({ title: explain(error), kind: "failed" });
    },
  });
  return {
    start: (input) => void ifDeliberate(() => mutation.mutate(input)),
    isBusy: mutation.isPending,
  };
}
