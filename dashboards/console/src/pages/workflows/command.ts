import { writeJson } from "@/api";
import { devartCommand } from "@/lib/format";
import type { JsonSchema } from "@/ui/schema-fields";
import { startingValues } from "@/ui/variables";

/** The same start in a terminal, with what must be given. */
export function runCommand(name: string, schema: JsonSchema): string {
  const values = startingValues(schema);
  const variables = (schema.required ?? []).flatMap((variable) => {
    const value = values[variable];
    const text = value === undefined || typeof value === "string" ? value : writeJson(value);
    return ["--var", `${variable}=${text ?? "..."}`];
  });
  return devartCommand("workflow", "run", name, ...variables, "--follow");
}
