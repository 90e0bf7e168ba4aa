import { api, useCan } from "@/api";
import { PageLink } from "@/app";
import { texts } from "@/texts/inbox";
import { Button, Callout, useAction } from "@/ui";

/** For the user's own request when too few others can approve it. Admins can allow self-approval here. */
export function NoApprovers({ quorum }: { quorum: number }) {
  const isAdmin = useCan()("installation");
  const allow = useAction({
    run: (_, key) =>
      api.put("/api/settings/{key}", { path: { key: "self_approval" }, body: { value: true }, key }),
    touches: ["inbox", "settings"],
    done: texts.selfApprovalOn,
  });
  return (
    <div className="mb-3">
      <Callout tone="person" title={quorum > 1 ? texts.tooFewApprovers(quorum) : texts.noApprovers}>
        <p>{isAdmin ? texts.noApproversAdmin : texts.noApproversOther}</p>
        {isAdmin && (
          <div className="mt-2 flex flex-wrap items-center gap-3">
            <Button size="sm" isBusy={allow.isBusy} onClick={() => allow.start()}>
              {texts.allowSelfApproval}
            </Button>
            <PageLink to="/people">{texts.inviteApprover}</PageLink>
          </div>
        )}
      </Callout>
    </div>
  );
}
