import { CircleOff, Pause, Play, Power } from "lucide-react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/agents";
import { type MenuItem, useAction, useConfirm } from "@/ui";

interface Actionable {
  id: string;
  name: string;
  status: Schemas["AgentStatus"];
}

type AgentAction = MenuItem & { label: string };

/** What people do to an agent, as its state allows. */
export function useAgentActions(agent: Actionable, isPaused: boolean) {
  const confirm = useConfirm();
  const path = { id: agent.id };
  const touches = ["agents", "stop", "overview"];
  const pause = useAction({
    run: (reason: string, key) =>
      api.post("/api/agents/{id}/pause", { path, body: { reason: reason || null }, key }),
    touches,
    done: texts.pausedNow(agent.name),
  });
  const resume = useAction({
    run: (_, key) => api.post("/api/agents/{id}/resume", { path, key }),
    touches,
    done: texts.resumed(agent.name),
  });
  const activate = useAction({
    run: (active: boolean, key) =>
      api.put("/api/agents/{id}/activation", { path, body: { active }, key }),
    touches,
    done: (_, active) => (active ? texts.activated : texts.deactivated)(agent.name),
  });

  const askPause = async () => {
    const asked = await confirm({
      title: texts.pauseTitle(agent.name),
      body: texts.pauseBody,
      action: texts.pause,
      isHarmless: true,
      ask: { label: texts.pauseReason, optional: true },
    });
    if (asked) pause.start(asked.answer);
  };
  const askDeactivate = async () => {
    if (await confirm({ title: texts.deactivateTitle(agent.name), body: texts.deactivateBody, action: texts.deactivate })) activate.start(false);
  };
  const isOut = agent.status === "DEACTIVATED";
  const toggle: AgentAction = isPaused
    ? { label: texts.resume, icon: Play, needs: "supervisor", run: () => resume.start() }
    : {
        label: texts.pause,
        icon: Pause,
        needs: "supervisor",
        blocked: isOut && texts.isDeactivated,
        run: () => void askPause(),
      };
  const power: AgentAction = isOut
    ? { label: texts.activate, icon: Power, needs: "supervisor", run: () => activate.start(true) }
    : {
        label: texts.deactivate,
        icon: CircleOff,
        needs: "supervisor",
        run: () => void askDeactivate(),
      };
  return { toggle, power, isBusy: pause.isBusy || resume.isBusy || activate.isBusy };
}
