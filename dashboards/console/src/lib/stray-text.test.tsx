import { render, screen } from "@testing-library/react";
import { userEvent } from "@testing-library/user-event";
import { expect, it, onTestFinished, vi } from "vitest";
import { listenToKeys, useKeys } from "./keys";
import { useTypingGuard } from "./stray-text";

function Page({ approve, hasBox }: { approve: () => void; hasBox: boolean }) {
  useTypingGuard();
  useKeys({ a: approve });
  return hasBox && <textarea />;
}

it("text whose box disappears runs no shortcut, until Escape", async () => {
  onTestFinished(listenToKeys());
  const approve = vi.fn();
  const { rerender } = render(<Page approve={approve} hasBox />);
  await userEvent.type(screen.getByRole("textbox"), "not ");
  rerender(<Page approve={approve} hasBox={false} />);
  await userEvent.keyboard("a{Enter}a");
  expect(approve).not.toHaveBeenCalled();
  await userEvent.keyboard("{Escape}a");
  expect(approve).toHaveBeenCalledOnce();
});

it("the key after a text that was sent is a shortcut", async () => {
  onTestFinished(listenToKeys());
  const approve = vi.fn();
  const { rerender } = render(<Page approve={approve} hasBox />);
  await userEvent.type(screen.getByRole("textbox"), "no{Control>}{Enter}{/Control}");
  rerender(<Page approve={approve} hasBox={false} />);
  await userEvent.keyboard(" a");
  expect(approve).toHaveBeenCalledOnce();
});
