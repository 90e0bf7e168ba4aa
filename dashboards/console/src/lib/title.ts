import { useEffect } from "react";

/** Sets the document's title while the component is shown. */
export function useTitle(title: string | undefined): void {
  useEffect(() => {
    if (!title) return;
    const before = document.title;
    document.title = `${title} · devart`;
    return () => {
      document.title = before;
    };
  }, [title]);
}
