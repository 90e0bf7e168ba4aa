import { ArchiveRestore, ArchiveX, Download, Ellipsis, TriangleAlert, Upload } from "lucide-react";
import { useState } from "react";
import { api, type Schemas } from "@/api";
import { useCommands, useOpen } from "@/app";
import { texts } from "@/texts/marketplace";
import { Button, IconButton, Menu, saveOrAsk, toast, useAction, useConfirm } from "@/ui";
import { InstallAgentForm } from "./InstallAgentForm";
import { objectionTo, pathOf } from "./item";
import { PublishForm } from "./PublishForm";

type Status = Schemas["ItemStatus"];

const done: Record<Status, string> = {
  active: texts.restored,
  deprecated: texts.deprecated,
  yanked: texts.yanked,
  proposed: "",
};

/** What can be done with one version. */
export function ItemActions({ item }: { item: Schemas["WholeItem"] }) {
  const [shown, setShown] = useState<"install" | "publish" | null>(null);
  const { open } = useOpen();
  const path = { ...pathOf(item.name), version: item.version };
  const install = useAction({
    run: (_, key) =>
      saveOrAsk((overwrite) => api.post("/api/marketplace/{owner}/{name}/{version}/install", { path, body: { overwrite }, key }), texts.overwrite),
    touches: ["workflows", "marketplace"],
    onDone: ({ name, workflow_id }) => {
      const action = workflow_id
        ? { label: texts.open, run: () => open("workflow", workflow_id) }
        : undefined;
      toast({ title: texts.installedWorkflow(name), kind: "done", action });
    },
  });
  const judge = useJudgement(item);
  const objection = objectionTo(item);
  const start = () => (item.type === "AGENT" ? setShown("install") : install.start());
  useCommands([
    objection === null && { title: texts.install, keys: "i", needs: "supervisor", run: start },
    { title: texts.publishNext, needs: "supervisor", run: () => setShown("publish") },
  ]);
  const close = () => setShown(null);
  const isJudged = item.status !== "proposed";
  return (
    <>
      <Button
        kind="primary"
        icon={Download}
        needs="supervisor"
        keys="i"
        isBusy={install.isBusy}
        blocked={objection}
        onClick={start}
      >
        {texts.install}
      </Button>
      <Menu
        trigger={<IconButton icon={Ellipsis} label={texts.more} />}
        items={[
          {
            label: texts.publishNext, icon: Upload, needs: "supervisor", run: () => setShown("publish"),
          },
          isJudged && item.status !== "active" && {
            label: texts.restore, icon: ArchiveRestore, needs: "supervisor", run: () => judge("active"),
          },
          item.status === "active" && {
            label: texts.deprecate,
            icon: TriangleAlert,
            needs: "supervisor",
            run: () => judge("deprecated"),
          },
          isJudged && item.status !== "yanked" && {
            label: texts.yank, icon: ArchiveX, needs: "supervisor", run: () => judge("yanked"),
          },
        ]}
      />
      {shown === "install" && <InstallAgentForm item={item} onClose={close} />}
      {shown === "publish" && <PublishForm item={item} onClose={close} />}
    </>
  );
}

/** Says whether a version can be installed, and asks why not. */
function useJudgement(item: Schemas["WholeItem"]): (status: Status) => void {
  const confirm = useConfirm();
  const path = { ...pathOf(item.name), version: item.version };
  const judge = useAction({
    run: ({ status, reason }: { status: Status; reason: string | null }, key) =>
      api.put("/api/marketplace/{owner}/{name}/{version}/status", {
        path,
        body: { status, reason },
        key,
      }),
    touches: ["marketplace"],
    done: (answer) => done[answer.status],
  });
  const name = `${item.name} ${item.version}`;
  const questions = {
    yanked: { title: texts.yankTitle(name), body: texts.yankBody, action: texts.yank },
    deprecated: {
      title: texts.deprecateTitle(name),
      body: texts.deprecateBody,
      action: texts.deprecate,
    },
  };
  return (status) => {
    if (status !== "yanked" && status !== "deprecated") {
      judge.start({ status, reason: null });
      return;
    }
    void confirm({ ...questions[status], ask: { label: texts.reason, optional: true }, isHarmless: true }).then(
      (confirmed) => confirmed && judge.start({ status, reason: confirmed.answer || null }),
    );
  };
}
