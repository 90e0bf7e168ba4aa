import { api, type Schemas, useCan } from "@/api";
import { texts } from "@/texts/keys";
import { Card, Switch, useAction } from "@/ui";

/** Whether the prompts of personal keys are stored, and who reads them. */
export function Privacy({ allowance: { stores_personal_prompts, prompt_role } }: { allowance: Schemas["Allowance"] }) {
  const can = useCan();
  const { start, isBusy } = useAction({
    run: (isOn: boolean, key) => api.put("/api/keys/policy", { body: { stores_personal_prompts: isOn }, key }),
    touches: ["keys"],
    done: texts.policySaved,
  });
  return (
    <Card title={texts.privacy}>
      <div className="flex flex-col gap-2 text-sm">
        <p>
          {stores_personal_prompts ? texts.alwaysStored : texts.notStored} {texts.readers[prompt_role]}
        </p>
        <p className="text-muted">{texts.usageRecorded}</p>
        {can("admin") && <Switch label={texts.storeAll} value={stores_personal_prompts} disabled={isBusy} onChange={start} />}
      </div>
    </Card>
  );
}
