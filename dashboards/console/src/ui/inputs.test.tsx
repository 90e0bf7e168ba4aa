import { render, screen } from "@testing-library/react";
import { QueryClientProvider } from "@tanstack/react-query";
import { userEvent } from "@testing-library/user-event";
import { useState } from "react";
import { expect, it, vi } from "vitest";
import { queryClient } from "@/api/queries";
import { Combobox } from "./combobox";
import { Field } from "./field";
import { useForm } from "./form";
import { MoneyInput } from "./input";
import { SchemaFields } from "./schema-fields";

function Budget({ submit }: { submit: (values: object) => Promise<void> }) {
  const form = useForm<{ budget_usd: number | null }>({ initial: { budget_usd: 5 }, submit: (values) => submit(values), touches: [] });
  return (
    <>
      <Field form={form} name="budget_usd" label="Budget">
        {(bind) => <MoneyInput {...bind} />}
      </Field>
      <button type="button" aria-label="Save" onClick={() => void form.submit()} />
    </>
  );
}

it("only an empty budget means no limit", async () => {
  const submit = vi.fn(() => Promise.resolve());
  render(<Budget submit={submit} />);
  const save = async (text: string) => {
    await userEvent.clear(screen.getByLabelText("Budget"));
    if (text) await userEvent.type(screen.getByLabelText("Budget"), text);
    await userEvent.click(screen.getByRole("button"));
  };
  for (const text of ["20 per month", "10-", "1,250"]) {
    await save(text);
    expect(screen.getByRole("alert").textContent).toMatch(/^Enter only a number/);
    expect(screen.getByLabelText<HTMLInputElement>("Budget").value).toBe(text);
  }
  await save("0.0000001");
  expect(screen.getByRole("alert").textContent).toBe("Enter 0, or at least $0.000001.");
  await save("0.000001");
  await save("12,50");
  await save("");
  expect(submit.mock.calls).toEqual([[{ budget_usd: 0.000001 }], [{ budget_usd: 12.5 }], [{ budget_usd: null }]]);
});

function Variable() {
  const [value, setValue] = useState<unknown>();
  return (
    <>
      <SchemaFields schema={{ type: "number" }} value={value} onChange={setValue} />
      <output>{JSON.stringify(value)}</output>
    </>
  );
}

it("a schema's number is read in the same way", async () => {
  render(<Variable />);
  const box = screen.getByRole<HTMLInputElement>("textbox");
  await userEvent.type(box, "12,50");
  expect([box.value, screen.getByRole("status").textContent]).toEqual(["12,50", "12.5"]);
  await userEvent.type(box, " each");
  expect([box.value, box.dataset.broken]).toEqual(["12,50 each", "true"]);
});

it.each([
  [["code-review"], true, "review"],
  [["code-review", "review"], false, "review"],
  [["code-review"], false, "code-review"],
])("among %j, Enter takes what was typed if it can", async (values, free, chosen) => {
  const onChange = vi.fn();
  render(
    <QueryClientProvider client={queryClient}>
      <Combobox free={free} options={values.map((value) => ({ value, label: value }))} value={null} onChange={onChange} />
    </QueryClientProvider>,
  );
  await userEvent.click(screen.getByRole("combobox"));
  await userEvent.keyboard("review{Enter}");
  expect(onChange.mock.calls).toEqual([[chosen]]);
});
