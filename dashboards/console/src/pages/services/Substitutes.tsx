import { useIsBudgetHidden } from "@/api";
import { useOpen } from "@/app";
import { texts } from "@/texts/services";
import { Card, formatMoney, Graph } from "@/ui";
import { standing } from "./marks";
import type { ServiceStatus, Stop } from "./types";

interface SubstitutesProps {
  services: readonly ServiceStatus[];
  pauses: ReadonlyMap<string, Stop>;
}

/** Which service is billed when another cannot be. */
export function Substitutes({ services, pauses }: SubstitutesProps) {
  const { open } = useOpen();
  const isHidden = useIsBudgetHidden();
  const edges = services.flatMap(({ id, substitute_service_id: to }) =>
    to && services.some((it) => it.id === to) ? [{ from: id, to }] : [],
  );
  if (edges.length === 0) return null;
  const linked = new Set(edges.flatMap(({ from, to }) => [from, to]));
  const nodes = services
    .filter(({ id }) => linked.has(id))
    .map((service) => ({
      id: service.id,
      label: service.name,
      state: standing(service, pauses.has(service.id)).state,
      detail: isHidden(service) ? texts.shared : leftOf(service),
    }));
  return (
    <Card title={texts.substitutes}>
      <p className="mb-3 text-sm text-muted">{texts.substitutesHint}</p>
      <Graph
        isLate
        label={texts.substitutes}
        nodes={nodes}
        edges={edges}
        onOpen={(id) => open("service", id)}
      />
    </Card>
  );
}

function leftOf({ budget_usd, spent_usd, held_usd }: ServiceStatus): string {
  if (budget_usd === null) return texts.noLimitShort;
  return texts.left(formatMoney(Math.max(0, budget_usd - spent_usd - held_usd)));
}
