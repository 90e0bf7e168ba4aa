import { useQuery } from "@tanstack/react-query";
import { api } from "@/api/client";
import { apiQuery } from "@/api/queries";
import { texts } from "@/texts/app";
import { useAction } from "@/ui/actions";

/** A person's saved views of a page. */
export function useViews(page: string) {
  const all = useQuery({ ...apiQuery("/api/me/views"), staleTime: 60_000 });
  const saving = useAction({
    run: (body: { name: string; query: string }, key) =>
      api.post("/api/me/views", { body: { page, ...body }, key }),
    touches: ["me"],
    done: (view) => texts.viewSaved(view.name),
  });
  const removing = useAction({
    run: (id: string, key) => api.delete("/api/me/views/{id}", { path: { id }, key }),
    touches: ["me"],
  });
  return {
    views: all.data?.items.filter((view) => view.page === page) ?? [],
    save: (name: string, query: string) => saving.start({ name, query }),
    remove: (id: string) => removing.start(id),
  };
}
