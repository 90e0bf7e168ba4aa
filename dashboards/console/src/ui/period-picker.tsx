import { useState } from "react";
import { formatExactTime } from "@/lib/format";
import { MOST_DAYS, parsePeriod, parseRange, type Period, periodIds, periodOf, periodText } from "@/lib/periods";
import { texts } from "@/texts/ui";
import { type Option, Select } from "./choice";
import { Input } from "./input";

interface PeriodPickerProps {
  /** As `parseRange` reads it. Undefined: any time. */
  value: string | undefined;
  onChange: (value: string | undefined) => void;
  /** Offers "Any time". */
  isOptional?: boolean;
}

/** A preset or a custom range of days. */
export function PeriodPicker({ value, onChange, isOptional = false }: PeriodPickerProps) {
  const period = parsePeriod(value ?? "", Date.now());
  const hour = period ? null : parseRange(value ?? "", Date.now());
  const isCustom = period !== null && value === periodText(period);
  const options: Option[] = [
    ...(isOptional ? [{ value: "any", label: texts.anyTime }] : []),
    ...(hour && value ? [{ value, label: texts.hourFrom(formatExactTime(hour.since)) }] : []),
    ...periodIds.map((id) => ({ value: id, label: texts.periods[id] })),
    { value: "custom", label: texts.customPeriod },
  ];
  const choose = (next: string) => {
    if (next === "custom") onChange(periodText(period ?? periodOf("7d", Date.now())));
    else onChange(next === "any" ? undefined : next);
  };
  return (
    <div className="flex flex-wrap items-center gap-2">
      <div className="min-w-36">
        <Select
          label={texts.period}
          options={options}
          value={isCustom ? "custom" : (value ?? "any")}
          onChange={choose}
        />
      </div>
      {isCustom && <Days period={period} onChange={onChange} />}
      {period && <span className="text-xs text-muted">{texts.utc}</span>}
    </div>
  );
}

/** Keeps a half-typed range to itself until it is valid. */
function Days({ period, onChange }: { period: Period; onChange: (value: string) => void }) {
  const [draft, setDraft] = useState<Period | null>(null);
  const shown = draft ?? period;
  const input = (name: keyof Period, label: string) => (
    <div className="w-36">
      <Input
        type="date"
        aria-label={label}
        invalid={draft !== null}
        value={shown[name]}
        onChange={(day) => {
          const next = { ...shown, [name]: day };
          const isValid = parsePeriod(periodText(next), Date.now()) !== null;
          setDraft(isValid ? null : next);
          if (isValid) onChange(periodText(next));
        }}
      />
    </div>
  );
  return (
    <>
      {input("since", texts.firstDay)}
      {input("until", texts.lastDay)}
      {draft && (
        <span role="alert" className="text-xs text-failed">
          {texts.invalidPeriod(MOST_DAYS)}
        </span>
      )}
    </>
  );
}
