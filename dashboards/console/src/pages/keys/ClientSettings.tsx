import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/keys";
import { texts as modelTexts } from "@/texts/models";
import { Async, Callout, Code, Select, Tabs } from "@/ui";
import { type Client, settingsOf } from "./settings";

interface ClientSettingsProps {
  secret: string;
  /** The key's models, if it is limited. */
  allowed: readonly string[] | null;
}

/** Settings to paste, for each client. */
export function ClientSettings({ secret, allowed }: ClientSettingsProps) {
  const gateway = useQuery(apiQuery("/api/gateway"));
  const models = useQuery(wholeList("/api/models")).data ?? [];
  const names = allowed ?? models.filter(({ status }) => status !== "DISABLED").map(({ name }) => name);
  const [chosen, setChosen] = useState<string | null>(null);
  const model = chosen ?? names.find((name) => !name.includes("*")) ?? names[0] ?? texts.anyModel;
  const tabsOf = (url: string) =>
    Object.entries(settingsOf(url, secret, model)).map(([id, parts]) => ({
      id,
      label: texts.clients[id as Client],
      content: (
        <div className="flex flex-col gap-2">
          {parts.map((part) => (
            <Code key={part} text={part} />
          ))}
          <p className="text-sm text-muted">
            {texts.where[id as Client]} {parts.join().includes("*") && modelTexts.patternHint(model)}
          </p>
        </div>
      ),
    }));
  return (
    <Async query={gateway}>
      {({ url }) =>
        url ? (
          <div className="flex flex-col gap-2">
            {names.length > 1 && (
              <div className="w-56">
                <Select label={texts.model} options={names.map((name) => ({ value: name, label: name }))} value={model} onChange={setChosen} />
              </div>
            )}
            <Tabs param="client" label={texts.connect} tabs={tabsOf(url)} />
          </div>
        ) : (
          <Callout tone="person" title={modelTexts.noGateway}>
            {modelTexts.noGatewayBody}
          </Callout>
        )
      }
    </Async>
  );
}
