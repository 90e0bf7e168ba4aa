import { texts } from "@/texts/inbox";
import type { JsonSchema } from "@/ui";
import { neededFirst, schemaOf, startingValues, type Variables } from "@/ui/variables";

const FREE_TEXT = { type: "string", maxLength: 65_536 };

/** The form for a question with this schema. Its only property is `answer`. */
export function answerForm(given: unknown): { schema: JsonSchema; initial: Variables } {
  const asked = schemaOf(given ?? FREE_TEXT);
  // A checkbox cannot tell "no" from no answer.
  const field = asked.type === "boolean" ? { enum: [true, false] } : asked.properties ? neededFirst(asked) : asked;
  const schema = { properties: { answer: { ...field, title: texts.answer } }, required: ["answer"] };
  return { schema, initial: asked.properties ? { answer: startingValues(asked) } : startingValues(schema) };
}
