import { useState } from "react";
import type { Schemas } from "@/api";
import { texts } from "@/texts/inbox";
import { Button } from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import type { Difference } from "./differences";

/** Offers a standing answer for a reworded system prompt. */
export function PromptGrant({ approval }: { approval: Schemas["Approval"] }) {
  const [isOpen, setOpen] = useState(false);
  const pattern = (approval.detail as { changed: Difference[] }).changed[0]?.grant;
  if (pattern === undefined) return null;
  return (
    <div>
      <Button size="sm" needs="supervisor" onClick={() => setOpen(true)}>
        {texts.grantPrompt}
      </Button>
      {isOpen && <GrantForm prompt={{ pattern, taskId: approval.subject_id }} onClose={() => setOpen(false)} />}
    </div>
  );
}
