import { Copy, Ellipsis, Flame, Pause, Pencil, Play, RotateCcw, ShieldCheck, Trash2, X } from "lucide-react";
import { useState } from "react";
import { useCommands, useStops } from "@/app";
import { texts as assignments } from "@/texts/assignments";
import { texts } from "@/texts/tasks";
import { Button, IconButton, Menu } from "@/ui";
import { EraseLink } from "@/ui/erase-link";
import { isAssignment } from "@/ui/is-assignment";
import { EditTaskForm } from "./EditTaskForm";
import { RunAgainForm } from "./RunAgainForm";
import { obstacles, type Task } from "./task";
import { useTaskActions } from "./use-task-actions";

/** What can be done with a task: the likeliest as a button, all in the menu and the palette. */
export function TaskActions({ task }: { task: Task }) {
  const [dialog, setDialog] = useState<"edit" | "again" | null>(null);
  const actions = useTaskActions();
  const stops = useStops();
  const isPaused = stops.data?.stops.some((stop) => stop.scope_id === task.id) ?? false;
  const blocked = obstacles(task);
  const canRetry = blocked.retry === null;
  const canCopy = !isAssignment(task);
  const cancel = () => void actions.cancel(task, isAssignment(task) ? assignments.cancelBody : undefined);
  useCommands([
    !blocked.edit && { title: texts.edit, keys: "e", needs: "supervisor", run: () => setDialog("edit") },
    canRetry && { title: texts.retry, keys: "r", needs: "supervisor", run: () => actions.retry(task) },
    canCopy && { title: texts.runAgain, keys: "shift+r", needs: "supervisor", run: () => setDialog("again") },
    !blocked.cancel && { title: texts.cancelAction, needs: "supervisor", run: cancel },
  ]);
  return (
    <>
      {canRetry ? (
        <Button
          size="sm"
          icon={RotateCcw}
          needs="supervisor"
          keys="r"
          isBusy={actions.isBusy}
          onClick={() => actions.retry(task)}
        >
          {texts.retry}
        </Button>
      ) : (
        !blocked.cancel && (
          <Button
            size="sm"
            icon={X}
            needs="supervisor"
            isBusy={actions.isBusy}
            onClick={cancel}
          >
            {texts.cancel}
          </Button>
        )
      )}
      {canCopy && (
        <Button size="sm" icon={Copy} needs="supervisor" keys="shift+r" onClick={() => setDialog("again")}>
          {texts.runAgain}
        </Button>
      )}
      <EraseLink kind="task" id={task.id} />
      <Menu
        trigger={<IconButton size="sm" icon={Ellipsis} label={texts.fields.more} />}
        items={[
          {
            label: texts.edit,
            icon: Pencil,
            keys: "e",
            needs: "supervisor",
            blocked: blocked.edit,
            run: () => setDialog("edit"),
          },
          isPaused
            ? {
                label: texts.resume,
                icon: Play,
                needs: "supervisor",
                run: () => actions.resume(task),
              }
            : {
                label: texts.pause,
                icon: Pause,
                needs: "supervisor",
                blocked: blocked.pause,
                run: () => actions.pause(task),
              },
          task.trust === "external" && {
            label: texts.trust,
            icon: ShieldCheck,
            needs: "supervisor",
            run: () => void actions.trust(task),
          },
          task.is_flagged && {
            label: texts.unflag,
            icon: Flame,
            needs: "supervisor",
            run: () => void actions.unflag(task),
          },
          {
            label: texts.remove,
            icon: Trash2,
            apart: true,
            needs: "supervisor",
            blocked: blocked.remove,
            run: () => void actions.remove(task),
          },
        ]}
      />
      {dialog === "edit" && <EditTaskForm task={task} onClose={() => setDialog(null)} />}
      {dialog === "again" && <RunAgainForm task={task} onClose={() => setDialog(null)} />}
    </>
  );
}
