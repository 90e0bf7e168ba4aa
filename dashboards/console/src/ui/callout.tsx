import { CircleAlert, Info, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { cx } from "@/lib/cx";

const tones = {
  info: { icon: Info, look: "bg-sunken text-ink" },
  person: { icon: TriangleAlert, look: "bg-person-soft text-person" },
  failed: { icon: CircleAlert, look: "bg-failed-soft text-failed" },
};

interface CalloutProps {
  tone: keyof typeof tones;
  title: ReactNode;
  action?: ReactNode;
  children?: ReactNode;
}

/** Something to know before going on. */
export function Callout({ tone, title, action, children }: CalloutProps) {
  const { icon: Icon, look } = tones[tone];
  return (
    <div
      role={tone === "failed" ? "alert" : "status"}
      className={cx("flex items-start gap-2 rounded px-3 py-2 text-sm", look)}
    >
      <Icon aria-hidden className="h-5 w-4 shrink-0" />
      <div className="min-w-0 grow break-words">
        <div className="font-medium">{title}</div>
        {children && <div className="mt-1 text-ink">{children}</div>}
      </div>
      {action}
    </div>
  );
}
