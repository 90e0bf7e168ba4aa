import { CircleStop, Clock } from "lucide-react";
import { useState } from "react";
import { api, apiQuery, type Schemas, useCan, useQuery } from "@/api";
import { Details, type DetailsProps, EntityLink, useCommands } from "@/app";
import { texts } from "@/texts/sandboxes";
import {
  Button,
  Callout,
  KeyValues,
  Mark,
  Money,
  ShortId,
  Time,
  useAction,
  useConfirm,
} from "@/ui";
import { sandboxMark, sandboxWord } from "@/ui/sandbox-mark";
import { ExtendSandboxDialog } from "./ExtendSandboxDialog";
import { sentences } from "./reasons";
import { SandboxLog } from "./SandboxLog";

type Sandbox = Schemas["Sandbox"];

export default function SandboxDetails({ id }: DetailsProps) {
  const sandbox = useQuery(apiQuery("/api/sandboxes/{id}", { path: { id } }));
  const mayUse = useCan()("supervisor");
  return (
    <Details<Sandbox>
      query={sandbox}
      title={({ image }) => image}
      mark={({ status }) => <Mark state={sandboxMark(status)} title={sandboxWord(status)} />}
      subtitle={(found) => (
        <>
          <span>{sandboxWord(found.status)}</span>
          <ShortId id={found.id} />
        </>
      )}
      actions={(found) => <Actions sandbox={found} />}
    >
      {(found) => (
        <>
          <Standing sandbox={found} />
          <About sandbox={found} />
          {mayUse && <SandboxLog key={found.id} sandbox={found} />}
        </>
      )}
    </Details>
  );
}

function Actions({ sandbox }: { sandbox: Sandbox }) {
  const [isExtending, setExtending] = useState(false);
  const confirm = useConfirm();
  const end = useAction({
    run: (reason: string, key) =>
      api.delete("/api/sandboxes/{id}", {
        path: { id: sandbox.id },
        body: { reason: reason || null },
        key,
      }),
    touches: ["sandboxes"],
    done: texts.ending,
  });
  const ask = async () => {
    const sure = await confirm({
      title: texts.endTitle(sandbox.image),
      body: texts.endBody(sandbox.cost_usd),
      action: texts.end,
      back: texts.endBack,
      ask: { label: texts.endReason, optional: true },
    });
    if (sure) end.start(sure.answer);
  };
  const extend = () => setExtending(true);
  const isOpen = sandbox.ended_at === null && sandbox.status !== "TERMINATING";
  useCommands([
    isOpen && { title: texts.extend, keys: "e", needs: "supervisor", run: extend },
    isOpen && { title: texts.end, needs: "supervisor", run: () => void ask() },
  ]);
  if (!isOpen) return null;
  return (
    <>
      <Button size="sm" icon={Clock} needs="supervisor" keys="e" onClick={extend}>
        {texts.extend}
      </Button>
      <Button
        size="sm"
        icon={CircleStop}
        needs="supervisor"
        isBusy={end.isBusy}
        onClick={() => void ask()}
      >
        {texts.end}
      </Button>
      {isExtending && (
        <ExtendSandboxDialog id={sandbox.id} onClose={() => setExtending(false)} />
      )}
    </>
  );
}

/** Why it does not simply run, and what it does not keep out. */
function Standing({ sandbox }: { sandbox: Sandbox }) {
  const why = sentences(sandbox.reason, sandbox.phase_reason);
  const { status, runner, enforced } = sandbox;
  if (status === "SUSPENDED") {
    return (
      <Callout tone="person" title={texts.suspendedTitle}>
        {why}
      </Callout>
    );
  }
  if (status === "FAILED" || status === "LOST") {
    return (
      <Callout tone="failed" title={texts.failedTitle}>
        {why}
      </Callout>
    );
  }
  if (status === "TERMINATED" || status === "TERMINATING") {
    return why === "" ? null : (
      <Callout tone="info" title={texts.endedTitle}>
        {why}
      </Callout>
    );
  }
  return (
    <>
      {status !== "RUNNING" && why !== "" && <Callout tone="info" title={why} />}
      {runner === "local" && (
        <Callout tone="info" title={texts.localTitle}>
          {enforced}
        </Callout>
      )}
    </>
  );
}

function About({ sandbox }: { sandbox: Sandbox }) {
  const { cpu, memory_mib, disk_mib } = sandbox.resources;
  const resources = [
    cpu && texts.cores(cpu),
    memory_mib && texts.memory(memory_mib),
    disk_mib && texts.disk(disk_mib),
  ].filter((it) => !!it);
  return (
    <KeyValues
      items={[
        [texts.agent, <EntityLink key="agent" kind="agent" id={sandbox.agent_id} />],
        !!sandbox.task_id && [
          texts.task,
          <EntityLink key="task" kind="task" id={sandbox.task_id} />,
        ],
        sandbox.ended_at === null
          ? [texts.ends, <Time key="ends" at={sandbox.expires_at} />]
          : [texts.ended, <Time key="ended" at={sandbox.ended_at} />],
        [
          texts.reaches,
          sandbox.egress.length === 0 ? (
            texts.reachesNothing
          ) : (
            <span key="egress" className="font-mono text-xs break-all whitespace-pre-wrap">
              {sandbox.egress.join("\n")}
            </span>
          ),
        ],
        [texts.cost, <Money key="cost" usd={sandbox.cost_usd} />],
        resources.length > 0 && [texts.resources, resources.join(", ")],
        !!sandbox.runner && [texts.runner, texts.runners[sandbox.runner] ?? sandbox.runner],
        !!sandbox.runtime_class && [texts.runtimeClass, sandbox.runtime_class],
        !!sandbox.pod_name && [
          texts.pod,
          <span key="pod" className="font-mono text-xs break-all">
            {[sandbox.namespace, sandbox.pod_name].filter((it) => !!it).join("/")}
          </span>,
        ],
        !!sandbox.node && [texts.node, sandbox.node],
        !!sandbox.image_digest && [
          texts.imageDigest,
          <span key="digest" className="font-mono text-xs break-all">
            {sandbox.image_digest}
          </span>,
        ],
        sandbox.exit_code !== null && [texts.exitCode, sandbox.exit_code],
        [texts.requestedAt, <Time key="requested" at={sandbox.requested_at} />],
        sandbox.started_at !== null && [
          texts.started,
          <Time key="started" at={sandbox.started_at} />,
        ],
      ]}
    />
  );
}
