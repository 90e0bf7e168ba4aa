import { isObject, type Schemas, useQuery, writeJson } from "@/api";
import { Actor } from "@/app";
import { wholeList } from "@/live";
import { texts } from "@/texts/tasks";
import { KeyValues } from "@/ui";

/** The timeline's label and note for each answered or expired question, by the key of its step. */
export function useQuestions(id: string, steps: Schemas["Timeline"]["steps"] = []) {
  const enabled = steps.some(({ effect }) => effect === "wait");
  const saved = useQuery({ ...wholeList("/api/tasks/{id}/steps", { path: { id } }), enabled }).data ?? [];
  return saved.flatMap(({ key, effect, result }) => {
    if (effect !== "wait" || !isObject(result) || !("question_id" in result)) return [];
    const { text, answer, by } = result;
    const isAnswered = result.reason === "answer";
    const written = typeof answer === "string" ? answer : writeJson(answer ?? null);
    const note = (
      <KeyValues
        items={[
          [texts.question.asked, String(text)],
          [texts.question.answer, isAnswered ? written : texts.question.expired],
          isAnswered && [texts.question.by, <Actor who={String(by)} />],
        ]}
      />
    );
    return [{ key, label: texts.question.title, note }];
  });
}
