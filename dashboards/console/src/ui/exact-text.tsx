import { useMemo } from "react";
import type { Schemas } from "@/api";
import { type Piece, pieces, spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { Callout } from "./callout";
import { Copy } from "./copy";
import { useTextPages } from "./text-pages";

const MOST_PIECES = 1_000;

/**
 * An action as it will happen, byte by byte: all of it, nothing cut off at the right, and with what is
 * invisible in it marked.
 */
export function ExactText({ action, pageSize }: { action: Schemas["Action"]; pageSize?: number }) {
  const text = typeof action === "string" ? action : action.base64;
  const { shown, pager } = useTextPages(text, typeof action === "string" ? pageSize : Infinity);
  const found = useMemo(() => (typeof action === "string" ? pieces(shown) : []), [action, shown]);
  const hidden = found.filter((piece) => piece.code !== null);
  const count = hidden.reduce((sum, piece) => sum + piece.times, 0);
  return (
    <div className="flex flex-col gap-2">
      {typeof action !== "string" && (
        <p className="text-xs text-muted">{texts.bytes(sizeOf(action.base64))}</p>
      )}
      {count > 0 && <Callout tone="person" title={texts.hidden(count)} />}
      <div className="relative rounded bg-sunken">
        {pager}
        <pre
          dir="ltr"
          className="min-h-9 py-2 pr-10 pl-3 font-mono text-xs leading-5 wrap-anywhere whitespace-pre-wrap"
        >
          {found.length > MOST_PIECES ? spelledOut(shown) : found.length === 0 ? shown : <Pieces found={found} />}
        </pre>
        <div className="absolute top-1 right-1 rounded bg-sunken">
          <Copy text={text} />
        </div>
      </div>
    </div>
  );
}

/** Text whose invisible characters are replaced by their codes. */
export function Pieces({ found }: { found: readonly Piece[] }) {
  return found.map((piece, at) =>
    piece.code === null ? (
      piece.text
    ) : (
      <mark key={at} className="rounded bg-person-soft px-1 text-person">
        {piece.code}
        {piece.times > 1 && ` × ${piece.times}`}
      </mark>
    ),
  );
}

function sizeOf(base64: string): number {
  return Math.floor((base64.replace(/=+$/, "").length * 3) / 4);
}
