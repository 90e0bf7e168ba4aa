import { QueryClientProvider } from "@tanstack/react-query";
import { render, screen, waitFor } from "@testing-library/react";
import { userEvent } from "@testing-library/user-event";
import { expect, it, onTestFinished, vi } from "vitest";
import { queryClient } from "@/api/queries";
import { bareShortcut, listenToKeys, useKeys } from "@/lib/keys";
import { useAction } from "./actions";
import { ConfirmHost } from "./confirm";
import { withName } from "./deliberate";

function Page({ write }: { write: () => Promise<void> }) {
  const { start } = useAction({ run: write, touches: [] });
  const retry = () => withName("Retry", start);
  useKeys({ r: retry, "shift+r": retry, l: () => void setTimeout(start), "mod+enter": retry });
  return (
    <>
      <textarea />
      <button type="button" aria-label="Save" onClick={() => start()} />
      <ConfirmHost />
    </>
  );
}

function shown() {
  onTestFinished(listenToKeys());
  onTestFinished(() => void (bareShortcut.isLatest = false));
  const write = vi.fn(() => Promise.resolve());
  render(
    <QueryClientProvider client={queryClient}>
      <Page write={write} />
    </QueryClientProvider>,
  );
  return write;
}

it.each([
  ["at once", "r", "Retry?"],
  ["with Shift", "{Shift>}R{/Shift}", "Retry?"],
  ["later", "l", "Make this change?"],
])("a letter that would write %s asks, and Enter declines", async (_, keys, name) => {
  const write = shown();
  await userEvent.keyboard(keys);
  await screen.findByRole("dialog", { name });
  await userEvent.keyboard("{Enter}");
  expect(screen.queryByRole("dialog")).toBeNull();
  expect(write).not.toHaveBeenCalled();
});

it("Ctrl+Enter confirms once, and a click writes without a question", async () => {
  const write = shown();
  await userEvent.keyboard("r{Control>}{Enter}{/Control}");
  await waitFor(() => expect(write).toHaveBeenCalledOnce());
  await userEvent.keyboard("r{Escape}");
  await userEvent.click(screen.getByRole("button", { name: "Save" }));
  await waitFor(() => expect(write).toHaveBeenCalledTimes(2));
});

it("Ctrl+Enter is a shortcut only outside a box", async () => {
  const write = shown();
  await userEvent.type(screen.getByRole("textbox"), "r{Control>}{Enter}{/Control}");
  expect(write).not.toHaveBeenCalled();
  await userEvent.keyboard("{Tab}{Control>}{Enter}{/Control}");
  await waitFor(() => expect(write).toHaveBeenCalledOnce());
});
