import { api, type Schemas } from "@/api";
import { useNames } from "@/routing/names";
import { texts } from "@/texts/settings";
import { Select } from "./choice";
import { Combobox } from "./combobox";
import { FormDialog } from "./form-dialog";
import { Field } from "./field";
import { useForm } from "./form";
import { Input, MoneyInput, NumberInput, Textarea } from "./input";

const { grants: words } = texts;

const DAY_MS = 86_400_000;
const kinds = (["command", "publish", "sandbox"] as const).map((value) => ({
  value,
  label: words.kinds[value],
}));

interface Wanted {
  subject: Schemas["ActionKind"];
  pattern: string;
  agent_id: string | null;
  max_uses: number | null;
  max_usd: number | null;
  /** In how many days. */
  expires_at: string;
  reason: string;
}

const usual: Wanted = {
  subject: "command",
  pattern: "",
  agent_id: null,
  max_uses: 20,
  max_usd: null,
  expires_at: "30",
  reason: "",
};

interface GrantFormProps {
  /** Fills in the form for all calls of this tool by this agent. */
  tool?: { name: string; agentId: string | null };
  /** Fills it in with the answer "the same work" for this field of a tool's context. */
  field?: { name: string; agentId: string | null };
  onClose: () => void;
}

function initialOf({ tool, field }: Omit<GrantFormProps, "onClose">): Wanted {
  if (tool) return { ...usual, pattern: `${tool.name} **`, agent_id: tool.agentId, reason: words.toolReason(tool.name) };
  if (!field) return usual;
  const { name, agentId } = field;
  return { ...usual, pattern: `context field ${name}`, agent_id: agentId, max_uses: 1000, reason: words.fieldReason(name) };
}

/** Asks people to approve actions of a kind once, so often and until then. */
export function GrantForm({ tool, field, onClose }: GrantFormProps) {
  const agents = useNames("agent");
  const form = useForm({
    initial: initialOf({ tool, field }),
    check: ({ pattern, max_uses }) => ({
      pattern: pattern.trim() === "" ? words.patternMissing : undefined,
      max_uses: max_uses === null ? words.usesMissing : undefined,
    }),
    submit: ({ expires_at: days, max_uses, pattern, reason, ...rest }, key) => {
      const body = {
        ...rest,
        pattern: pattern.trim(),
        max_uses: max_uses ?? 0,
        expires_at: new Date(Date.now() + Number(days) * DAY_MS).toISOString(),
        reason: reason.trim() || null,
      };
      return api.post("/api/approval-grants", { body, key });
    },
    touches: ["approval-grants", "inbox", "overview"],
    done: words.asked,
    onDone: onClose,
  });
  return (
    <FormDialog
      open
      onOpenChange={onClose}
      form={form}
      title={words.askTitle}
      description={tool ? words.toolHint : field ? words.fieldHint : words.askHint}
      action={words.ask}
    >
      {!tool && !field && (
        <Field form={form} name="subject" label={words.kind}>
          {(bind) => <Select {...bind} options={kinds} />}
        </Field>
      )}
      <Field form={form} name="pattern" label={words.pattern} hint={field ? undefined : words.patternHint}>
        {(bind) => (
          <Input {...bind} autoFocus readOnly={!!field} maxLength={2000} placeholder={words.patternExample} className="font-mono" />
        )}
      </Field>
      <Field form={form} name="agent_id" label={words.agent} optional>
        {(bind) => (
          <Combobox
            {...bind}
            placeholder={words.everyAgent}
            options={[...agents].map(([value, label]) => ({ value, label }))}
          />
        )}
      </Field>
      <div className="grid gap-4 sm:auto-cols-fr sm:grid-flow-col">
        <Field form={form} name="max_uses" label={words.atMost}>
          {(bind) => <NumberInput {...bind} after={words.times} />}
        </Field>
        {/* A tool call states no cost, so a grant with a cost limit would never cover it. */}
        {!tool && !field && (
          <Field form={form} name="max_usd" label={words.forAtMost} optional>
            {(bind) => <MoneyInput {...bind} />}
          </Field>
        )}
        <Field form={form} name="expires_at" label={words.until}>
          {(bind) => <Select {...bind} options={words.lives} />}
        </Field>
      </div>
      <Field form={form} name="reason" label={words.reason} hint={words.reasonHint} optional>
        {(bind) => <Textarea {...bind} rows={2} maxLength={1000} />}
      </Field>
    </FormDialog>
  );
}
