import { useId, useState } from "react";
import { ExactNumber, isObject, numberOf, writeJson } from "@/lib/json";
import { plainNumber } from "@/lib/numbers";
import { texts } from "@/texts/ui";
import { Checkbox, Select } from "./choice";
import { Combobox } from "./combobox";
import { Labelled } from "./field";
import { Input, Textarea } from "./input";
import { JsonInput } from "./json-input";

/** As much of JSON Schema as inputs are made from. */
export interface JsonSchema {
  type?: string | string[];
  title?: string;
  description?: string;
  enum?: unknown[];
  default?: unknown;
  properties?: Record<string, JsonSchema>;
  required?: string[];
  items?: JsonSchema;
  minimum?: number;
  maximum?: number;
  maxLength?: number;
  format?: string;
}

interface SchemaFieldsProps {
  schema: JsonSchema;
  value: unknown;
  onChange: (value: unknown) => void;
  /** A sentence by the name of a property. */
  errors?: Record<string, string>;
}

/** The inputs of an object, or the one input of something else. What has no input is edited as JSON. */
export function SchemaFields({ schema, value, onChange, errors = {} }: SchemaFieldsProps) {
  if (!schema.properties) {
    return <SchemaInput schema={schema} value={value} onChange={onChange} />;
  }
  const object = isObject(value) ? value : {};
  return (
    <div className="flex flex-col gap-4">
      {Object.entries(schema.properties).map(([name, property]) => (
        <SchemaField
          key={name}
          name={name}
          schema={property}
          isRequired={schema.required?.includes(name) ?? false}
          value={object[name]}
          error={errors[name] ?? null}
          onChange={(next) => {
            const { [name]: _, ...others } = object;
            onChange(next === undefined ? others : { ...others, [name]: next });
          }}
        />
      ))}
    </div>
  );
}

interface SchemaFieldProps {
  name: string;
  schema: JsonSchema;
  isRequired: boolean;
  value: unknown;
  error: string | null;
  onChange: (value: unknown) => void;
}

function SchemaField({ name, schema, isRequired, value, error, onChange }: SchemaFieldProps) {
  const id = useId();
  const label = schema.title ?? name;
  if (kindOf(schema) === "boolean") {
    return <Checkbox label={label} value={value === true} onChange={onChange} />;
  }
  return (
    <Labelled id={id} label={label} hint={schema.description} error={error} optional={!isRequired}>
      {schema.properties ? (
        <div className="border-l pl-4">
          <SchemaFields schema={schema} value={value} onChange={onChange} />
        </div>
      ) : (
        <SchemaInput id={id} name={name} schema={schema} value={value} onChange={onChange} />
      )}
    </Labelled>
  );
}

interface SchemaInputProps {
  id?: string;
  name?: string;
  schema: JsonSchema;
  value: unknown;
  onChange: (value: unknown) => void;
}

function SchemaInput({ schema, value, onChange, ...rest }: SchemaInputProps) {
  const placeholder = schema.default === undefined ? undefined : written(schema.default);
  if (schema.enum) {
    const options = schema.enum.map((it) => ({ value: written(it), label: written(it) }));
    return (
      <Select
        {...rest}
        options={options}
        placeholder={placeholder}
        value={value === undefined ? null : written(value)}
        onChange={(next) => onChange(schema.enum?.find((it) => written(it) === next))}
      />
    );
  }
  const kind = kindOf(schema);
  if (kind === "boolean") {
    return <Checkbox {...rest} aria-label={rest.name} value={value === true} onChange={onChange} />;
  }
  if (kind === "integer" || kind === "number") {
    return <ExactNumberInput {...rest} placeholder={placeholder} value={value} onChange={onChange} />;
  }
  if (kind === "string") {
    const isLong = (schema.maxLength ?? 0) > 200 && schema.format === undefined;
    const Shown = isLong ? Textarea : Input;
    return (
      <Shown
        {...rest}
        maxLength={schema.maxLength}
        placeholder={placeholder}
        value={typeof value === "string" ? value : ""}
        onChange={(next) => onChange(next === "" ? undefined : next)}
      />
    );
  }
  if (kind === "array" && schema.items && kindOf(schema.items) === "string") {
    const options = (schema.items.enum ?? []).map((it) => ({ value: written(it), label: written(it) }));
    const list = Array.isArray(value) ? value.map(written) : [];
    const isFree = !schema.items.enum;
    return <Combobox {...rest} many free={isFree} options={options} value={list} onChange={onChange} />;
  }
  return (
    <>
      <JsonInput {...rest} value={value ?? schema.default ?? null} onChange={onChange} />
      <span className="sr-only">{texts.fieldsAsJson}</span>
    </>
  );
}

/** Keeps every digit. Like a `JsonInput`, it keeps its last value while its text is broken. */
function ExactNumberInput({ value, onChange, ...rest }: Omit<SchemaInputProps, "schema"> & { placeholder: string | undefined }) {
  const given = value instanceof ExactNumber ? value.text : typeof value === "number" ? String(value) : "";
  const [typed, setTyped] = useState({ text: given, given });
  const text = typed.given === given ? typed.text : given;
  const isBroken = text.trim() !== "" && plainNumber(text) === null;
  function change(next: string): void {
    const plain = plainNumber(next);
    if (plain === null && next.trim() !== "") {
      setTyped({ text: next, given });
      return;
    }
    const number = plain === null ? undefined : numberOf(plain);
    setTyped({ text: next, given: number instanceof ExactNumber ? number.text : String(number ?? "") });
    onChange(number);
  }
  return (
    <>
      <Input {...rest} inputMode="decimal" className="tabular" invalid={isBroken} data-broken={isBroken || undefined} value={text} onChange={change} />
      {isBroken && (
        <p role="alert" className="text-xs text-failed">
          {texts.notNumber}
        </p>
      )}
    </>
  );
}

/** Of several types, the one that is not null. */
export function kindOf({ type }: JsonSchema): string | undefined {
  const kinds = [type].flat().filter((it) => it !== "null");
  return kinds.length === 1 ? kinds[0] : undefined;
}

/** What a form begins with: the defaults that the schema gives. */
export function defaultsOf(schema: JsonSchema): Record<string, unknown> {
  const properties = Object.entries(schema.properties ?? {});
  const given = properties.filter(([, property]) => property.default !== undefined);
  return Object.fromEntries(given.map(([name, property]) => [name, property.default]));
}

function written(value: unknown): string {
  return typeof value === "string" ? value : writeJson(value);
}
