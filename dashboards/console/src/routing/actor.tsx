import type { ReactNode } from "react";
import { useMe } from "@/api/roles";
import { texts } from "@/texts/app";
import { EntityLink } from "./links";
import { EntityName, useNames } from "./names";

/** The person, the script or the agent behind an id. */
export function Account({ id }: { id: string | null | undefined }): ReactNode {
  const me = useMe();
  const [agents, people, scripts] = [useNames("agent"), useNames("person"), useNames("script")];
  if (!id) return <span className="text-faint">–</span>;
  if (id === me?.id) return texts.you;
  if (agents.has(id)) return <EntityLink kind="agent" id={id} />;
  return people.get(id) ?? scripts.get(id) ?? <EntityName kind="account" id={id} />;
}

/** Who did something: `agent:<id>`, `user:<id>`, `service:<id>` or `role:<name>`. */
export function Actor({ who }: { who: string | null | undefined }): ReactNode {
  const me = useMe();
  if (!who) return <span className="text-faint">–</span>;
  const [kind = "", id = ""] = who.split(/:(.*)/);
  if (kind === "agent") return <EntityLink kind="agent" id={id} />;
  if (kind === "user" && id === me?.id) return texts.you;
  if (kind === "role") return texts.databaseRole(id);
  return <Named who={who} kind={kind} id={id} />;
}

function Named({ who, kind, id }: { who: string; kind: string; id: string }) {
  const name = useNames(kind === "user" ? "person" : "script").get(id);
  if (name) return <span title={who}>{name}</span>;
  return (
    <span title={who}>
      {texts.actors[kind] ?? kind} <span className="font-mono text-xs opacity-70">{id.slice(-8)}</span>
    </span>
  );
}
