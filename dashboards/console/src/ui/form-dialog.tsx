import type { ReactNode } from "react";
import { isSendKey } from "@/lib/keys";
import { texts } from "@/texts/ui";
import { Button } from "./button";
import { Callout } from "./callout";
import { withName } from "./deliberate";
import { Dialog, type DialogProps } from "./dialog";
import type { Form } from "./form";
import { askToDiscard, useUnsaved } from "./unsaved";

interface FormDialogProps<V extends object> extends Omit<DialogProps, "footer"> {
  form: Form<V>;
  /** The verb on its button: "Create task". */
  action: string;
  kind?: "primary" | "stop";
  /** Left of the buttons. */
  aside?: ReactNode;
}

/** A dialog that is a form: Enter in a line, or Ctrl+Enter anywhere, submits it. Escape and Back ask before they discard. */
export function FormDialog<V extends object>(props: FormDialogProps<V>) {
  const { form, action, kind = "primary", aside, children, ...dialog } = props;
  const id = `form-${action.replace(/\W+/g, "-")}`;
  // A form that has been submitted can lead to another page before it is closed.
  useUnsaved({ hasText: dialog.open && form.isChanged && !form.isBusy, discard: () => dialog.onOpenChange(false) });
  async function close(): Promise<void> {
    if (!form.isChanged || (await askToDiscard())) dialog.onOpenChange(false);
  }
  return (
    <Dialog
      closedBy={form.isChanged ? "closerequest" : "any"}
      {...dialog}
      onOpenChange={() => void close()}
      footer={
        <>
          {/* Beside the buttons, it is in view however far the form is scrolled. */}
          {form.error && (
            <div className="scroll-slim max-h-[30vh] w-full overflow-y-auto">
              <Callout tone="failed" title={form.error} />
            </div>
          )}
          {aside && <div className="mr-auto text-sm text-muted">{aside}</div>}
          <Button onClick={() => dialog.onOpenChange(false)}>{texts.cancel}</Button>
          <Button
            kind={kind}
            type="submit"
            form={id}
            isBusy={form.isBusy}
            keys="mod+enter"
          >
            {action}
          </Button>
        </>
      }
    >
      {/* Its inputs are what people use; the form only hears the keys that end it. */}
      {/* eslint-disable-next-line jsx-a11y/no-noninteractive-element-interactions */}
      <form
        id={id}
        noValidate
        className="flex flex-col gap-4"
        onSubmit={(event) => {
          event.preventDefault();
          // What is no JSON yet would be submitted as it was before.
          const broken = event.currentTarget.querySelector<HTMLElement>("[data-broken]");
          if (broken) broken.focus();
          else void withName(action, form.submit);
        }}
        onKeyDown={(event) => {
          if (!isSendKey(event)) return;
          // The page would take it too, once the dialog has closed.
          event.preventDefault();
          event.currentTarget.requestSubmit();
        }}
      >
        {children}
      </form>
    </Dialog>
  );
}
