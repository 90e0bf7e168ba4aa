import { api, type Schemas } from "@/api";
import { useNames } from "@/app";
import { texts } from "@/texts/settings";
import {
  Combobox,
  Field,
  FormDialog,
  Input,
  MoneyInput,
  NumberInput,
  Select,
  Textarea,
  useForm,
} from "@/ui";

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

/** Asks people to approve actions of a kind once, so often and until then. */
export function GrantForm({ onClose }: { onClose: () => void }) {
  const agents = useNames("agent");
  const form = useForm({
    initial: usual,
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
      description={words.askHint}
      action={words.ask}
    >
      <Field form={form} name="subject" label={words.kind}>
        {(bind) => <Select {...bind} options={kinds} />}
      </Field>
      <Field form={form} name="pattern" label={words.pattern} hint={words.patternHint}>
        {(bind) => (
          <Input {...bind} autoFocus maxLength={2000} placeholder={words.patternExample} className="font-mono" />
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
      <div className="grid gap-4 sm:grid-cols-3">
        <Field form={form} name="max_uses" label={words.atMost}>
          {(bind) => <NumberInput {...bind} min={1} after={words.times} />}
        </Field>
        <Field form={form} name="max_usd" label={words.forAtMost} optional>
          {(bind) => <MoneyInput {...bind} />}
        </Field>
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
