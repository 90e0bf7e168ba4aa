import { useState } from "react";
import { api, apiUrl, type Schemas } from "@/api";
import { texts } from "@/texts/marketplace";
import { Button, Callout, Code, Dialog, Field, FormDialog, Input, Json, useForm } from "@/ui";
import { LostKey } from "@/ui/lost-key";
import { schemaOf, startingValues, variablesOf } from "@/ui/variables";
import { VariablesInput } from "@/ui/variables-input";
import { pathOf } from "./item";

interface InstallAgentFormProps {
  item: Schemas["WholeItem"];
  onClose: () => void;
}

/** Registers an agent of the marketplace, and shows its key this once. */
export function InstallAgentForm({ item, onClose }: InstallAgentFormProps) {
  const [installed, setInstalled] = useState<Schemas["Installed"] | null>(null);
  const schema = schemaOf(variablesOf(item.manifest).configuration_schema);
  const form = useForm({
    initial: { agent_name: pathOf(item.name).name, configuration: startingValues(schema) },
    submit: ({ agent_name, configuration }, key) =>
      api.post("/api/marketplace/{owner}/{name}/{version}/install", {
        path: { ...pathOf(item.name), version: item.version },
        body: { agent_name: agent_name || null, configuration },
        key,
      }),
    touches: ["agents", "marketplace"],
    onDone: setInstalled,
  });
  if (installed) return <KeyDialog installed={installed} onClose={onClose} />;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={texts.installTitle(item.name)}
      description={texts.installHint}
      action={texts.installAgent}
    >
      <Field form={form} name="agent_name" label={texts.agentName}>
        {(bind) => <Input {...bind} />}
      </Field>
      <VariablesInput
        schema={schema}
        value={form.values.configuration}
        onChange={(configuration) => form.set({ configuration })}
        error={form.field("configuration").error}
        title={texts.configuration}
        nothing={texts.noConfiguration}
      />
    </FormDialog>
  );
}

function KeyDialog({ installed, onClose }: { installed: Schemas["Installed"]; onClose: () => void }) {
  if (!installed.api_key) return <LostKey name={installed.agent_name ?? installed.name} onClose={onClose} />;
  const configuration = variablesOf(installed.configuration);
  const start = [
    `export DEVART_API_URL=${apiUrl()}`,
    `export DEVART_API_KEY=${installed.api_key}`,
  ].join("\n");
  return (
    <Dialog
      open
      closedBy="none"
      onOpenChange={onClose}
      title={texts.keyTitle(installed.agent_name ?? installed.name)}
      footer={
        <Button kind="primary" onClick={onClose}>
          {texts.keyDone}
        </Button>
      }
    >
      <div className="flex flex-col gap-4">
        <Callout tone="person" title={texts.keyOnce} />
        <div className="flex flex-col gap-1">
          <h3 className="text-sm font-medium">{texts.keyStart}</h3>
          <Code text={start} />
        </div>
        {Object.keys(configuration).length > 0 && (
          <div className="flex flex-col gap-1">
            <h3 className="text-sm font-medium">{texts.configurationOnce}</h3>
            <Json value={configuration} />
          </div>
        )}
      </div>
    </Dialog>
  );
}
