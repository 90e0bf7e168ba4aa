import { useState } from "react";
import { api, type Schemas } from "@/api";
import { useOpen } from "@/app";
import { withBase } from "@/lib/base-path";
import type { RowOf } from "@/live";
import { texts } from "@/texts/people";
import { useAction, useConfirm } from "@/ui";
import { Unmailed } from "./Unmailed";

type Person = RowOf<"/api/users">;
type Role = Schemas["AppRole"];

const touches = ["users", "me"];

/** What admins can do about somebody, with what is to be done afterwards. */
export function usePersonActions({ id, email, role, invited_until, suspended_at }: Person) {
  const confirm = useConfirm();
  const { current, close } = useOpen();
  const [isUnmailed, setUnmailed] = useState(false);
  // There is nothing more to show.
  const leave = () => (current ? close() : location.assign(withBase("/people")));

  const set = useAction({
    run: (next: Role | null, key) =>
      api.put("/api/users/{id}/role", { path: { id }, body: { role: next }, key }),
    touches,
    done: (_, next) => texts.roleSet(email, texts.roles[next ?? ""] ?? texts.noRole),
  });
  const invite = useAction({
    run: (_, key) => api.post("/api/users", { body: { email, role }, key }),
    touches,
    done: texts.sent(email),
    onDone: ({ is_mailed }) => setUnmailed(!is_mailed),
  });
  const remove = useAction({
    run: (_, key) => api.delete("/api/users/{id}", { path: { id }, key }),
    touches,
    done: texts.removed(email),
    onDone: leave,
  });
  const suspend = useAction({
    run: (_, key) => api.put("/api/users/{id}/suspension", { path: { id }, key }),
    touches,
  });
  const unsuspend = useAction({
    run: (_, key) => api.delete("/api/users/{id}/suspension", { path: { id }, key }),
    touches,
    done: texts.unsuspended(email),
  });
  const toggleSuspension = async () => {
    const question = { title: texts.suspendTitle(email), body: texts.suspendBody, action: texts.suspendAction };
    if (suspended_at) unsuspend.start();
    else if (await confirm(question)) suspend.start();
  };
  const ask = async () => {
    const sure = await confirm({
      title: invited_until ? texts.withdrawTitle(email) : texts.removeTitle(email),
      body: invited_until ? texts.withdrawBody : texts.removeBody,
      action: invited_until ? texts.withdraw : texts.removeAction,
    });
    if (sure) remove.start();
  };
  const dialog = isUnmailed && <Unmailed email={email} role={role} onClose={() => setUnmailed(false)} />;
  return {
    isBusy: set.isBusy || invite.isBusy || remove.isBusy || suspend.isBusy || unsuspend.isBusy,
    toggleSuspension: () => void toggleSuspension(),
    setRole: set.start,
    inviteAgain: () => invite.start(),
    remove: () => void ask(),
    dialog,
  };
}
