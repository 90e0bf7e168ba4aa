import { CloudOff } from "lucide-react";
import { cx } from "@/lib/cx";
import { type ConnectionState, useConnection } from "@/live/connection";
import { texts } from "@/texts/app";
import { Time } from "@/ui/time";
import { Tooltip } from "@/ui/tooltip";

const looks: Record<ConnectionState, string> = {
  connecting: "rounded border-2 border-line-strong",
  live: "rounded bg-done",
  polling: "rounded border-2 border-person",
  lost: "bg-failed",
};

/** How live the page is: a full disc, a ring, a square. */
export function ConnectionDot() {
  const { state } = useConnection();
  return (
    <Tooltip text={texts.connection[state]}>
      <span
        role="img"
        aria-label={texts.connection[state]}
        data-connection={state}
        className="inline-flex size-7 items-center justify-center"
      >
        <span className={cx("size-2", looks[state])} />
      </span>
    </Tooltip>
  );
}

/** Nothing while all is well, or where there never were live changes. */
export function ConnectionBanner() {
  const { state, wasLive, heardAt } = useConnection();
  const isLost = state === "lost";
  if (!isLost && !(state === "polling" && wasLive)) return null;
  return (
    <div
      role="status"
      className="flex items-center gap-2 bg-person-soft px-4 py-2 text-sm text-person"
    >
      <CloudOff aria-hidden className="size-4 shrink-0" />
      {isLost ? (
        <span>
          {texts.lost} {texts.lostSince} <Time at={heardAt} />.
        </span>
      ) : (
        <span>
          {texts.interrupted} {texts.interruptedBody}
        </span>
      )}
    </div>
  );
}
