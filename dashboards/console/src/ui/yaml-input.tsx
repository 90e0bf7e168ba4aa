import { lazy, Suspense } from "react";
import { Skeleton } from "./states";
import { describe } from "./yaml";
import type { YamlEditorProps } from "./yaml-editor";

const YamlEditor = lazy(() => import("./yaml-editor"));

interface YamlInputProps extends YamlEditorProps {
  /** The current text. */
  text: string;
  height: string | number;
}

/** A YAML editor, with the first mistake and its line below it. */
export function YamlInput({ text, height, ...editor }: YamlInputProps) {
  const [mistake] = editor.mistakes;
  return (
    <div className="flex min-w-0 flex-col gap-2">
      <div style={{ height }}>
        <Suspense fallback={<Skeleton height="100%" />}>
          <YamlEditor {...editor} />
        </Suspense>
      </div>
      <p role="alert" className="min-h-5 text-sm wrap-anywhere text-failed">
        {mistake && describe(text, mistake)}
      </p>
    </div>
  );
}
