import { useBlocker } from "@tanstack/react-router";
import { X } from "lucide-react";
import { Dialog as Radix } from "radix-ui";
import type { KeyboardEvent, ReactNode } from "react";
import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import { IconButton } from "./button";
import { useReturnFocus } from "./return-focus";

export interface DialogProps {
  open: boolean;
  onOpenChange: (open: boolean) => void;
  title: ReactNode;
  description?: ReactNode;
  footer?: ReactNode;
  /** `columns` has room for two. */
  wide?: boolean | "columns";
  /**
   * Beside its own buttons. `closerequest`: no click outside of it, which would lose what is half written.
   * `none`: it shows something this once, or holds text that only its own buttons may discard.
   */
  closedBy?: "any" | "closerequest" | "none";
  onKeyDown?: (event: KeyboardEvent) => void;
  children?: ReactNode;
}

const stay = (event: Event) => event.preventDefault();

export function Dialog(props: DialogProps) {
  const { open, onOpenChange, title, description, footer, wide = false, closedBy = "any", onKeyDown, children } = props;
  const returnFocus = useReturnFocus(open);
  return (
    <Radix.Root open={open} onOpenChange={onOpenChange}>
      <Radix.Portal>
        <Radix.Overlay className="fixed inset-0 z-40 bg-veil fades" />
        <Radix.Content
          onOpenAutoFocus={focusFirstField}
          onCloseAutoFocus={returnFocus}
          onKeyDown={onKeyDown}
          {...(closedBy !== "any" && { onInteractOutside: stay })}
          {...(closedBy === "none" && { onEscapeKeyDown: stay })}
          {...(description ? {} : { "aria-describedby": undefined })}
          className={cx(
            "fixed z-40 flex flex-col bg-raised shadow-float outline-none appears",
            "inset-x-0 bottom-0 max-h-[92dvh] rounded-t",
            "sm:inset-auto sm:left-1/2 sm:-translate-x-1/2 sm:rounded",
            wide === "columns" ? "sm:top-[4vh] sm:w-[1080px]" : "sm:top-[10vh] sm:max-h-[80vh]",
            wide === true && "sm:w-[720px]",
            !wide && "sm:w-[480px]",
            "sm:max-w-[calc(100vw-32px)]",
          )}
        >
          <header className="flex items-start gap-4 px-5 pt-4 pb-2">
            <div className="min-w-0 grow">
              <Radix.Title className="text-xl font-medium break-words">{title}</Radix.Title>
              {description && (
                <Radix.Description className="mt-1 text-sm break-words text-muted" asChild>
                  <div>{description}</div>
                </Radix.Description>
              )}
            </div>
            {closedBy === "none" ? (
              <Stay />
            ) : (
              <Radix.Close asChild>
                <IconButton icon={X} size="sm" label={texts.close} />
              </Radix.Close>
            )}
          </header>
          <div className="min-h-0 grow overflow-y-auto scroll-slim px-5 py-2">{children}</div>
          {footer && (
            <footer className="flex flex-wrap items-center justify-end gap-2 px-5 pt-2 pb-4">
              {footer}
            </footer>
          )}
        </Radix.Content>
      </Radix.Portal>
    </Radix.Root>
  );
}

/** The way back, by which people close things on a phone, leads nowhere while this is shown. */
function Stay() {
  useBlocker({ shouldBlockFn: ({ action }) => action === "BACK", enableBeforeUnload: false });
  return null;
}

/** People begin with the first field, not with the button that closes. */
function focusFirstField(event: Event): void {
  const fields = "form :is(input, textarea, [role=combobox], [role=checkbox]), [data-first]";
  const dialog = event.target as HTMLElement;
  event.preventDefault();
  // Without a field, no button should look chosen.
  (dialog.querySelector<HTMLElement>(fields) ?? dialog).focus();
}
