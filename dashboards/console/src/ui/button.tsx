import type { LucideIcon } from "lucide-react";
import type { ComponentProps, ReactNode } from "react";
import { type Need, useCan } from "@/api/roles";
import { cx } from "@/lib/cx";
import { Tooltip } from "./tooltip";

export interface ButtonProps extends Omit<ComponentProps<"button">, "disabled"> {
  /** `primary`: one a view. `stop`: stops everything. `alarm`: leads to it. */
  kind?: "primary" | "plain" | "quiet" | "stop" | "alarm";
  size?: "md" | "sm";
  icon?: LucideIcon;
  isBusy?: boolean;
  /** One of several ways to see something: whether it is this one. */
  pressed?: boolean;
  /** Below this role there is no such button. */
  needs?: Need;
  /** Why it cannot be pressed now. */
  blocked?: string | false | null;
  /** The key that does the same; shown in the tooltip. */
  keys?: string;
  children?: ReactNode;
}

const kinds = {
  primary: "bg-accent text-on-accent hover:bg-accent-hover",
  plain: "bg-surface text-ink border border-line-strong hover:bg-hover",
  quiet: "text-muted hover:bg-hover hover:text-ink",
  stop: "bg-stop text-on-accent hover:bg-stop-hover",
  alarm: "bg-surface text-failed border border-line-strong hover:bg-failed-soft",
  pressed: "bg-selected text-accent-ink",
};

const sizes = {
  md: "h-8 px-3 gap-2 pointer-coarse:h-10",
  sm: "h-7 px-2 gap-1 pointer-coarse:h-9",
};

/** A broken line below the words: it keeps still, and its neighbours stay where they are. */
const busy = cx(
  "relative cursor-progress after:absolute after:inset-x-2 after:bottom-1 after:border-b",
  "after:border-dashed after:border-current",
);

export function Button({
  kind = "plain",
  size = "md",
  icon: Icon,
  isBusy = false,
  pressed,
  needs,
  blocked,
  keys,
  className,
  children,
  ...rest
}: ButtonProps) {
  const can = useCan();
  if (needs && !can(needs)) return null;
  const isBlocked = typeof blocked === "string";
  const button = (
    // ARIA 1.3 has it for all roles; the linter does not know yet.
    // eslint-disable-next-line jsx-a11y/role-supports-aria-props
    <button
      type="button"
      {...rest}
      aria-description={isBlocked ? blocked : undefined}
      // A disabled button cannot be reached, and so could not say why it is disabled.
      aria-disabled={isBlocked || isBusy || undefined}
      aria-pressed={pressed}
      aria-busy={isBusy || undefined}
      onClick={isBlocked || isBusy ? (event) => event.preventDefault() : rest.onClick}
      className={cx(
        "inline-flex shrink-0 items-center justify-center rounded text-sm font-medium",
        "whitespace-nowrap transition-colors select-none aria-disabled:opacity-50",
        isBusy ? busy : "aria-disabled:cursor-default",
        kinds[pressed ? "pressed" : kind],
        sizes[size],
        !children && (size === "md" ? "w-8 px-0 pointer-coarse:w-10" : "w-7 px-0 pointer-coarse:w-9"),
        className,
      )}
    >
      {Icon && <Icon aria-hidden className="size-4 shrink-0" />}
      {children}
    </button>
  );
  if (isBlocked) return <Tooltip text={blocked}>{button}</Tooltip>;
  return keys ? <Tooltip keys={keys}>{button}</Tooltip> : button;
}

interface IconButtonProps extends Omit<ButtonProps, "children" | "icon"> {
  icon: LucideIcon;
  label: string;
}

/** A button without words; its tooltip has them. */
export function IconButton({ label, keys, kind = "quiet", ...rest }: IconButtonProps) {
  const button = <Button kind={kind} aria-label={label} {...rest} />;
  // One that is blocked says why.
  if (typeof rest.blocked === "string") return button;
  return (
    <Tooltip text={label} keys={keys}>
      {button}
    </Tooltip>
  );
}
