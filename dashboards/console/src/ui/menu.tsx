import type { LucideIcon } from "lucide-react";
import { DropdownMenu, Popover as RadixPopover } from "radix-ui";
import type { ReactElement, ReactNode } from "react";
import { type Need, useCan } from "@/api/roles";
import { cx } from "@/lib/cx";
import { Keys } from "./keys";
import { itemClass, menuClass } from "./menu-look";

export interface MenuItem {
  label: ReactNode;
  icon?: LucideIcon;
  run: () => void;
  needs?: Need;
  /** Why it cannot be chosen now. */
  blocked?: string | false | null;
  keys?: string;
  /** A line above it. */
  apart?: boolean;
}

interface MenuProps {
  /** Above the items. */
  heading?: ReactNode;
  /** A button. */
  trigger: ReactElement;
  items: readonly (MenuItem | false | null | undefined)[];
}

/** Nothing is drawn when the role leaves no item. */
export function Menu({ heading, trigger, items }: MenuProps) {
  const can = useCan();
  const shown = items.filter((it): it is MenuItem => !!it && (!it.needs || can(it.needs)));
  if (shown.length === 0) return null;
  return (
    <DropdownMenu.Root modal={false}>
      <DropdownMenu.Trigger asChild>{trigger}</DropdownMenu.Trigger>
      <DropdownMenu.Portal>
        <DropdownMenu.Content align="end" sideOffset={4} collisionPadding={8} className={menuClass}>
          {heading && (
            <DropdownMenu.Label className="flex max-w-64 flex-col border-b px-2 pt-1 pb-2">
              {heading}
            </DropdownMenu.Label>
          )}
          {shown.map(({ icon: Icon, ...item }, at) => (
            <DropdownMenu.Item
              key={at}
              disabled={typeof item.blocked === "string"}
              onSelect={item.run}
              className={cx(
                itemClass,
                item.apart && at > 0 && "relative mt-2 before:absolute before:inset-x-0 before:-top-1 before:border-t",
              )}
            >
              {Icon && <Icon aria-hidden className="size-4 shrink-0 text-muted" />}
              <span className="flex min-w-0 flex-col">
                {item.label}
                {typeof item.blocked === "string" && (
                  <span className="max-w-64 text-xs text-muted">{item.blocked}</span>
                )}
              </span>
              {item.keys && (
                <span className="ml-auto pl-4">
                  <Keys keys={item.keys} />
                </span>
              )}
            </DropdownMenu.Item>
          ))}
        </DropdownMenu.Content>
      </DropdownMenu.Portal>
    </DropdownMenu.Root>
  );
}

interface PopoverProps {
  trigger: ReactElement;
  open?: boolean;
  onOpenChange?: (open: boolean) => void;
  label: string;
  children: ReactNode;
}

/** Something small beside its button. */
export function Popover({ trigger, open, onOpenChange, label, children }: PopoverProps) {
  return (
    <RadixPopover.Root open={open} onOpenChange={onOpenChange}>
      <RadixPopover.Trigger asChild>{trigger}</RadixPopover.Trigger>
      <RadixPopover.Portal>
        <RadixPopover.Content
          aria-label={label}
          align="end"
          sideOffset={4}
          collisionPadding={8}
          className="z-50 w-80 max-w-[calc(100vw-16px)] rounded bg-raised p-3 text-sm shadow-float fades"
        >
          {children}
        </RadixPopover.Content>
      </RadixPopover.Portal>
    </RadixPopover.Root>
  );
}
