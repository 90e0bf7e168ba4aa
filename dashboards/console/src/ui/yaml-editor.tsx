import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorView, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { useEffect, useRef } from "react";
import type { Mistake } from "./yaml";

export interface YamlEditorProps {
  /** The text to begin with. */
  initial: string;
  onChange: (text: string) => void;
  mistakes: readonly Mistake[];
  label: string;
  /** Default: true. */
  takesFocus?: boolean;
}

const look = EditorView.theme({
  "&": { height: "100%", fontSize: "12px" },
  "&.cm-focused": { outline: "1px solid var(--accent)" },
  ".cm-scroller": { fontFamily: "inherit", lineHeight: "20px" },
  ".cm-content": { caretColor: "var(--ink)" },
  ".cm-gutters": { background: "var(--sunken)", color: "var(--muted)", border: "none" },
  ".cm-tooltip": { background: "var(--raised)", border: "1px solid var(--line-strong)" },
});

const colors = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent-ink)" },
  { tag: tags.comment, color: "var(--muted)" },
]);

/** A code editor that underlines mistakes. Tab leaves it and Ctrl+Enter submits its form. */
export default function YamlEditor(props: YamlEditorProps) {
  const ref = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const latest = useRef(props);
  useEffect(() => {
    latest.current = props;
  });
  useEffect(() => {
    if (!ref.current) return;
    const editor = new EditorView({
      parent: ref.current,
      doc: latest.current.initial,
      extensions: [
        lintGutter(),
        lineNumbers(),
        history(),
        keymap.of([...defaultKeymap.filter(({ key }) => key !== "Mod-Enter"), ...historyKeymap]),
        yaml(),
        syntaxHighlighting(colors),
        look,
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ "aria-label": latest.current.label, tabindex: "0" }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged) latest.current.onChange(state.doc.toString());
        }),
      ],
    });
    view.current = editor;
    if (latest.current.takesFocus !== false) editor.focus();
    return () => editor.destroy();
  }, []);
  const { mistakes } = props;
  useEffect(() => {
    const editor = view.current;
    if (!editor) return;
    const within = (offset: number) => Math.min(offset, editor.state.doc.length);
    const marks = mistakes.map(({ from, to, message }) => ({
      from: within(from),
      to: within(to),
      message,
      severity: "error" as const,
    }));
    editor.dispatch(setDiagnostics(editor.state, marks));
    // After a submit, the mistake may be out of sight. While typing, the view must not jump.
    if (marks[0] && !editor.hasFocus) editor.dispatch({ effects: EditorView.scrollIntoView(marks[0].from) });
  }, [mistakes]);
  return <div ref={ref} className="h-full rounded border border-line-strong bg-surface font-mono" />;
}
