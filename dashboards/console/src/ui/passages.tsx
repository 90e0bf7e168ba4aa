import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/calls";

type Texts = readonly (string | undefined)[] | null | undefined;

const look = "font-mono text-xs leading-5 wrap-anywhere whitespace-pre-wrap no-underline";

/** The passages that only the earlier text had, and those that only the new one has. */
export function Passages({ removed, added }: { removed: Texts; added: Texts }) {
  const [before, now] = [removed, added].map((all) => spelledOut((all ?? []).filter(Boolean).join("\n")));
  if (!before && !now) return null;
  return (
    <dl className="grid grid-cols-[auto_minmax(0,1fr)] items-baseline gap-x-3 gap-y-1 text-xs">
      <dt className="text-muted">{texts.before}</dt>
      <dd>{before ? <del className={look}>{before}</del> : "–"}</dd>
      <dt className="text-muted">{texts.now}</dt>
      <dd>{now ? <ins className={look}>{now}</ins> : "–"}</dd>
    </dl>
  );
}
