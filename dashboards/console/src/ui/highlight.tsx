import { useSearch } from "@/routing/url";

export const markClass = "bg-accent-soft font-medium text-accent-ink";

/** What the page's search box asks for, or an empty string. */
export const usePhrase = () => useSearch().text?.trim() ?? "";

/** The text in pieces, of which every second one is the phrase, in any case. */
export function splitAt(text: string, phrase: string): string[] {
  return phrase ? text.split(new RegExp(`(${phrase.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")})`, "iu")) : [text];
}

/** A text with each occurrence of the phrase marked. */
export function Highlight({ text, phrase }: { text: string; phrase: string }) {
  return splitAt(text, phrase).map((piece, at) =>
    at % 2 === 0 ? (
      piece
    ) : (
      <mark key={at} className={markClass}>
        {piece}
      </mark>
    ),
  );
}
