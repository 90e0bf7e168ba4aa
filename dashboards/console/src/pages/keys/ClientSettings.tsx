import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { wholeList } from "@/live";
import { texts } from "@/texts/keys";
import { texts as modelTexts } from "@/texts/models";
import { Async, Callout, Code, Select, Tabs } from "@/ui";
import { type Client, defaultModel, FAMILIES, settingsOf } from "./settings";

interface ClientSettingsProps {
  secret: string;
  /** The key's models, if it is limited. */
  allowed: readonly string[] | null;
}

/** Settings to paste, for each client. */
export function ClientSettings(props: ClientSettingsProps) {
  const gateway = useQuery(apiQuery("/api/gateway"));
  const tabsOf = (url: string) =>
    Object.entries(texts.clients).map(([id, label]) => ({
      id,
      label,
      content: <Settings {...props} client={id as Client} url={url} />,
    }));
  return (
    <Async query={gateway}>
      {({ url }) =>
        url ? (
          <Tabs param="client" label={texts.connect} tabs={tabsOf(url)} />
        ) : (
          <Callout tone="person" title={modelTexts.noGateway}>
            {modelTexts.noGatewayBody}
          </Callout>
        )
      }
    </Async>
  );
}

function Settings({ client, url, secret, allowed }: ClientSettingsProps & { client: Client; url: string }) {
  const models = useQuery(wholeList("/api/models")).data ?? [];
  const names = allowed ?? models.filter(({ status }) => status !== "DISABLED").map(({ name }) => name);
  const [chosen, setChosen] = useState<string | null>(null);
  const model = chosen ?? defaultModel(client, names) ?? texts.anyModel;
  const upstream = models.find(({ name }) => name === model)?.upstream ?? model;
  const parts = settingsOf(url, secret, model)[client];
  return (
    <div className="flex flex-col gap-2">
      {names.length > 1 && client !== "openai" && client !== "anthropic" && (
        <div className="w-56">
          <Select label={texts.model} options={names.map((name) => ({ value: name, label: name }))} value={model} onChange={setChosen} />
        </div>
      )}
      {client === "codex" && upstream.startsWith(FAMILIES.codex) && !model.includes(FAMILIES.codex) && (
        <Callout tone="person" title={texts.aliasTitle(model)}>
          {texts.aliasBody(upstream)}
        </Callout>
      )}
      {parts.map((part) => (
        <Code key={part} text={part} />
      ))}
      <p className="text-sm text-muted">
        {texts.where[client]} {parts.join().includes("*") && modelTexts.patternHint(model)}
      </p>
    </div>
  );
}
