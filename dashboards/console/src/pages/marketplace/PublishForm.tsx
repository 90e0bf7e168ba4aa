import { useState } from "react";
import { api, type Schemas } from "@/api";
import { texts } from "@/texts/marketplace";
import {
  Combobox,
  Field,
  FormDialog,
  Input,
  JsonInput,
  Select,
  Textarea,
  toast,
  useForm,
} from "@/ui";
import { variablesOf } from "@/ui/variables";
import { loadWorkflows, useWorkflow } from "@/ui/workflow-input";
import type { Item } from "./item";
import { nextVersion } from "./versions";

interface PublishFormProps {
  /** The version before. */
  item?: Schemas["WholeItem"];
  onClose: () => void;
  onDone?: (item: Item) => void;
}

interface Values {
  type: Schemas["ItemType"];
  /** Of a workflow: which one of here. */
  workflow: string | null;
  name: string;
  version: string;
  description: string;
  tags: string[];
  repository_url: string;
  /** Of an agent. */
  manifest: object;
}

const exampleAgent = {
  capabilities: ["greeting"],
  estimated_cost_usd: 0.002,
  repository: {
    url: "https://example.org/greeter.git",
    digest: "0123456789abcdef0123456789abcdef01234567",
  },
  configuration_schema: { properties: { language: { type: "string", default: "en" } } },
};

const types = (["WORKFLOW", "AGENT"] as const).map((type) => ({
  value: type,
  label: texts.types[type],
}));

/** What the workflow was called that the version before was made from. */
function nameIn(manifest: unknown): string | null {
  const { name } = variablesOf(manifest);
  return typeof name === "string" ? name : null;
}

export function PublishForm({ item, onClose, onDone }: PublishFormProps) {
  const [isJson, setJson] = useState(true);
  const initial: Values = {
    type: item?.type ?? "WORKFLOW",
    workflow: nameIn(item?.manifest),
    name: item?.name ?? "",
    version: item ? nextVersion(item.version) : "1.0.0",
    description: item?.description ?? "",
    tags: item?.tags ?? [],
    repository_url: item?.repository_url ?? "",
    manifest: item?.type === "AGENT" ? (item.manifest as object) : exampleAgent,
  };
  const form = useForm({
    initial,
    check: ({ type }) => ({
      workflow: type === "WORKFLOW" && !definition ? texts.missingWorkflow : undefined,
      manifest: type === "AGENT" && !isJson ? texts.checkJson : undefined,
    }),
    submit: ({ type, name, version, tags, description, repository_url, manifest }, key) =>
      api.post("/api/marketplace", {
        body: {
          type,
          name,
          version,
          tags,
          manifest: type === "WORKFLOW" ? definition : manifest,
          description: description || null,
          repository_url: repository_url || null,
        },
        key,
      }),
    touches: ["marketplace", "inbox"],
    onDone: (published) => {
      const isProposed = published.status === "proposed";
      toast({ title: isProposed ? texts.proposedDone : texts.publishedDone, kind: "done" });
      onClose();
      onDone?.(published);
    },
  });
  const { values } = form;
  const definition: unknown = useWorkflow(values.workflow)?.definition;
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={item ? texts.publishNext : texts.publishTitle}
      description={texts.publishHint}
      action={texts.publish}
    >
      {!item && (
        <Field form={form} name="type" label={texts.type}>
          {(bind) => <Select {...bind} options={types} />}
        </Field>
      )}
      {values.type === "WORKFLOW" && (
        <Field form={form} name="workflow" label={texts.workflow} hint={texts.workflowHint}>
          {(bind) => <Combobox {...bind} load={loadWorkflows} />}
        </Field>
      )}
      <div className="grid grid-cols-[2fr_1fr] gap-3">
        <Field form={form} name="name" label={texts.fullName} hint={texts.fullNameHint}>
          {(bind) => <Input {...bind} placeholder="acme/review" readOnly={item !== undefined} />}
        </Field>
        <Field form={form} name="version" label={texts.version} hint={texts.versionHint}>
          {(bind) => <Input {...bind} />}
        </Field>
      </div>
      <Field form={form} name="description" label={texts.description} optional>
        {(bind) => <Textarea {...bind} rows={2} />}
      </Field>
      <Field form={form} name="tags" label={texts.tags} optional>
        {(bind) => <Combobox {...bind} many free options={[]} />}
      </Field>
      {values.type === "AGENT" && (
        <Field form={form} name="manifest" label={texts.manifest}>
          {({ onChange, ...bind }) => (
            <JsonInput
              {...bind}
              rows={12}
              onChange={(next, isValid) => {
                setJson(isValid);
                onChange(next as object);
              }}
            />
          )}
        </Field>
      )}
      <Field form={form} name="repository_url" label={texts.repositoryUrl} optional>
        {(bind) => <Input {...bind} type="url" placeholder="https://" />}
      </Field>
    </FormDialog>
  );
}
