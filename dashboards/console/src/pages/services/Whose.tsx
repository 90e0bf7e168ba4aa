import type { Schemas } from "@/api";
import { EntityLink } from "@/app";
import { texts } from "@/texts/services";
import { ShortId } from "@/ui";

interface WhoseProps {
  budget: Schemas["Budget"];
}

/** What a budget is for; by its id when it has gone, or is a person whom one may not know. */
export function Whose({ budget: { scope, scope_id: id, name } }: WhoseProps) {
  if (scope === "total") return texts.allSpending;
  if (scope === "user") return name ?? <ShortId id={id} />;
  return (
    <EntityLink kind={scope} id={id}>
      {name ?? <span className="font-mono text-xs text-muted">{id.slice(-8)}</span>}
    </EntityLink>
  );
}
