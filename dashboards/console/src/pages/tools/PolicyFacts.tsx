import { keepPreviousData } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { texts } from "@/texts/policies";
import { Async, Json } from "@/ui";
import { ordered } from "./policy";

/** A search for a half-typed name reads a month of calls, so it waits for a pause in typing. */
const PAUSE_MS = 500;
const FIRST = ["args", "customer", "untrusted", "results"];

type Definition = Record<string, unknown> | null;

function firstPattern(definition: Definition): string {
  const first: unknown = Array.isArray(definition?.tools) && definition.tools[0];
  return typeof first === "string" ? first : "";
}

/** What expressions can read, from a recent call of the definition's first tool. Null keeps the tool. */
export function PolicyFacts({ definition }: { definition: Definition }) {
  const typed = definition && firstPattern(definition);
  const [tool, setTool] = useState(typed ?? "");
  useEffect(() => {
    if (typed === null) return;
    const timer = setTimeout(() => setTool(typed), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  const found = useQuery({
    ...apiQuery("/api/policy-facts", { query: { tool } }),
    enabled: tool !== "",
    placeholderData: keepPreviousData,
  });
  const none = <p className="text-sm wrap-anywhere text-muted">{texts.noFacts(tool)}</p>;
  return (
    <section aria-label={texts.facts} className="flex min-w-0 flex-col gap-1">
      <h3 className="text-sm font-medium">{texts.facts}</h3>
      {tool === "" ? (
        none
      ) : (
        <Async query={found}>
          {({ facts }) =>
            facts == null ? (
              none
            ) : (
              <>
                <div className="scroll-slim max-h-72 overflow-y-auto rounded">
                  <Json value={ordered(facts, FIRST)} open={4} />
                </div>
                <p className="text-xs text-muted">{texts.factsHint}</p>
              </>
            )
          }
        </Async>
      )}
    </section>
  );
}
