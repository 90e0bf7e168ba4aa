import { texts } from "@/texts/ui";
import { Callout } from "./callout";

interface Window {
  period?: string | null;
  time_zone?: string;
}

/** Says before saving that an edit starts a budget's count again. `before` is absent for a new budget. */
export function SpendingReset({ before, now }: { before: Window | false | null | undefined; now: Window }) {
  if (!before || (before.period === now.period && (now.time_zone === undefined || before.time_zone === now.time_zone))) return null;
  return (
    <Callout tone="person" title={texts.spendingResets}>
      {texts.spendingResetsBody}
    </Callout>
  );
}
