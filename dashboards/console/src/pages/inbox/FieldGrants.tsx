import { useState } from "react";
import type { Schemas } from "@/api";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/inbox";
import { Button } from "@/ui";
import { GrantForm } from "@/ui/grant-form";
import { type Difference, grantableFields } from "./differences";

/** Offers a standing answer for each field of a context that differs. */
export function FieldGrants({ approval }: { approval: Schemas["Approval"] }) {
  const [granting, setGranting] = useState<string | null>(null);
  const fields = grantableFields((approval.detail as { changed: Difference[] }).changed);
  const agentId = approval.requested_by;
  if (fields.length === 0) return null;
  return (
    <div className="flex flex-wrap gap-2">
      <p className="w-full text-sm text-muted">{texts.alwaysSame}</p>
      {fields.map((field) => (
        <Button key={field} size="sm" needs="supervisor" onClick={() => setGranting(field)}>
          {texts.grantField(spelledOut(field))}
        </Button>
      ))}
      {granting !== null && <GrantForm field={{ name: granting, agentId }} onClose={() => setGranting(null)} />}
    </div>
  );
}
