import type { Answer } from "@/api";
import type { State } from "@/ui";

export type Health = Answer<"/api/health", "get">;
export type Bridge = Health["bridges"][number] & {
  /** Of a sandbox runner: why it cannot start sandboxes. */
  problem?: string | null;
};
export type Topic = Health["outbox"][number];

/** The API is not ready either, then (`/readyz`). */
const STANDS_STILL_SECONDS = 60;

export function standsStill({ maintenance }: Health): boolean {
  return maintenance.seconds_since_success > STANDS_STILL_SECONDS;
}

/** One that has something to deliver and is not connected does not work. */
export function bridgeState({ topics, connections, problem }: Bridge): State {
  if (connections > 0) return problem ? "person" : "done";
  return topics.length > 0 ? "failed" : "off";
}

/** The sidecars. Every sandbox runner uses the `kubernetes` login, so that row is replaced by the live runners. */
export function sidecarsOf({ bridges, sandbox_runners }: Health): Bridge[] {
  const runners = sandbox_runners.filter((runner) => runner.is_alive);
  return bridges.flatMap((bridge) => {
    if (bridge.name !== "kubernetes") return [bridge];
    if (runners.length === 0) return [{ ...bridge, name: "sandbox", connections: 0 }];
    return runners.map(({ name, problem }) => ({ ...bridge, name: `sandbox (${name})`, problem }));
  });
}

/** What `devart logs` calls its log. That of RabbitMQ itself has the plain name. */
export function logOf({ name }: Pick<Bridge, "name">): string {
  return name === "rabbitmq" ? "rabbitmq-bridge" : name;
}

export interface Totals {
  underway: number;
  buried: number;
}

export function totalsOf({ outbox }: Health): Totals {
  const sum = (of: (topic: Topic) => number) => outbox.reduce((all, it) => all + of(it), 0);
  return { underway: sum((it) => it.waiting + it.leased), buried: sum((it) => it.buried) };
}
