import { useState } from "react";
import { apiQuery, isSameJson, type Schemas, useCan, useQuery } from "@/api";
import { Actor, FilterBar, search, useCommands, useFilters } from "@/app";
import { texts } from "@/texts/settings";
import { Async, Button, Card, EmptyState, type JsonSchema, Skeleton, Time, Tooltip } from "@/ui";
import { found, grouped } from "./groups";
import { SettingForm } from "./SettingForm";
import { allowedWords, valueWords } from "./value";

type Setting = Schemas["Setting"];

/** All settings, by what they are about, each with what it may be. */
export function SettingList() {
  const settings = useQuery(apiQuery("/api/settings", { query: { limit: 200 } }));
  const filters = useFilters({ q: search(texts.search) });
  const [edited, setEdited] = useState<Setting | null>(null);
  useCommands(
    (settings.data?.items ?? []).map((setting) => ({
      title: texts.editSetting(setting.key),
      needs: "installation",
      run: () => setEdited(setting),
    })),
  );
  return (
    <div className="flex flex-col gap-4 pb-6">
      <FilterBar filters={filters} />
      <Async query={settings} skeleton={<Skeleton height={480} />}>
        {({ items }) => (
          <Groups
            settings={found(items, filters.values.q ?? "")}
            edit={setEdited}
            clear={filters.clear}
          />
        )}
      </Async>
      {edited && <SettingForm setting={edited} onClose={() => setEdited(null)} />}
    </div>
  );
}

interface GroupsProps {
  settings: Setting[];
  edit: (setting: Setting) => void;
  clear: () => void;
}

function Groups({ settings, edit, clear }: GroupsProps) {
  if (settings.length === 0) {
    return (
      <EmptyState
        title={texts.nothingFound}
        action={<Button onClick={clear}>{texts.clear}</Button>}
      />
    );
  }
  return grouped(settings).map(([group, members]) => (
    <Card key={group} flush title={texts.groups[group]}>
      <ul>
        {members.map((setting) => (
          <Row key={setting.key} setting={setting} edit={() => edit(setting)} />
        ))}
      </ul>
    </Card>
  ));
}

function Row({ setting, edit }: { setting: Setting; edit: () => void }) {
  const { key, value, unit, description, default_value } = setting;
  const isAdmin = useCan()("installation");
  const allowed = allowedWords(setting.schema as JsonSchema, unit);
  const isDefault = isSameJson(value, default_value);
  const words = valueWords(value, unit);
  return (
    <li className="flex flex-wrap items-start gap-x-6 gap-y-1 border-t px-4 py-3 first:border-t-0">
      <div className="min-w-60 grow basis-0">
        <p className="text-sm break-words">{description}</p>
        <p className="mt-1 flex flex-wrap gap-x-3 text-xs text-muted">
          <span className="font-mono">{key}</span>
          {allowed && <span>{allowed}</span>}
        </p>
      </div>
      <div className="flex min-w-0 items-start gap-3 max-sm:w-full max-sm:justify-between">
        <div className="min-w-0 sm:max-w-60 sm:text-right">
          <Tooltip text={typeof value === "number" && unit ? `${value} ${unit}` : ""}>
            <p className="tabular line-clamp-3 text-sm font-medium break-words">{words}</p>
          </Tooltip>
          <p className="mt-1 text-xs text-muted">
            {isDefault ? texts.isDefault : texts.defaultIs(valueWords(default_value, unit))}
          </p>
          {!isDefault && <SetBy setting={setting} />}
        </div>
        {isAdmin && (
          <Button size="sm" aria-label={texts.editSetting(key)} onClick={edit}>
            {texts.edit}
          </Button>
        )}
      </div>
    </li>
  );
}

function SetBy({ setting: { updated_at, updated_by } }: { setting: Setting }) {
  return (
    <p className="text-xs text-muted">
      {updated_by ? (
        <>
          {texts.setBy} <Actor who={`user:${updated_by}`} />{" "}
        </>
      ) : (
        <>{texts.setAt} </>
      )}
      <Time at={updated_at} />
    </p>
  );
}
