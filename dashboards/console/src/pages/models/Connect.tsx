import { apiQuery, useQuery } from "@/api";
import { texts } from "@/texts/models";
import { Async, Callout, Card, Code, Select, Tabs } from "@/ui";
import { type Client, snippetsOf } from "./snippets";

interface ConnectProps {
  names: readonly string[];
  model: string;
  onChoose: (name: string) => void;
}

/** A snippet to paste, for each kind of client. */
export function Connect({ names, model, onChoose }: ConnectProps) {
  const gateway = useQuery(apiQuery("/api/gateway"));
  const options = names.map((name) => ({ value: name, label: name }));
  return (
    <Card
      title={texts.connect}
      actions={
        <div className="w-40">
          <Select label={texts.model} options={options} value={model} onChange={onChoose} />
        </div>
      }
    >
      <Async query={gateway}>
        {({ url }) =>
          url ? (
            <Tabs
              param="client"
              label={texts.connect}
              tabs={Object.entries(snippetsOf(url, model)).map(([id, code]) => ({
                id,
                label: texts.clients[id as Client],
                content: (
                  <div className="flex flex-col gap-2">
                    <Code text={code} />
                    <p className="text-sm text-muted">
                      {model.includes("*") && texts.patternHint(model)} {id === "task" && texts.taskHint} {texts.keyHint}
                    </p>
                  </div>
                ),
              }))}
            />
          ) : (
            <Callout tone="person" title={texts.noGateway}>
              {texts.noGatewayBody}
            </Callout>
          )
        }
      </Async>
    </Card>
  );
}
