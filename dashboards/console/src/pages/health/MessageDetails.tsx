import { RotateCw, Trash2 } from "lucide-react";
import { apiQuery, useQuery } from "@/api";
import { Details, type DetailsProps, Section, useCommands, useOpen } from "@/app";
import { rowOf, type RowOf } from "@/live";
import { texts } from "@/texts/health";
import { Button, Code, Json, KeyValues, Mark, ShortId, type State, Time } from "@/ui";
import { useBuried } from "./use-buried";

type Message = RowOf<"/api/outbox">;

const marks: Record<string, State> = { waiting: "queued", leased: "working", buried: "failed" };

/** A message on its way outside, or one that was given up. */
export default function MessageDetails({ id }: DetailsProps) {
  // The list goes by id: this one is the first after the one before it.
  const query = { cursor: Number(id) - 1, limit: 1 };
  const message = useQuery({
    ...apiQuery("/api/outbox", { query }),
    select: (page) => rowOf(page, id),
  });
  return (
    <Details
      query={message}
      title={({ topic }) => topic}
      mark={({ state }) => <Mark state={marks[state] ?? "off"} title={texts.states[state] ?? state} />}
      actions={(message) => message.state === "buried" && <Actions message={message} />}
    >
      {(message) => <Content message={message} />}
    </Details>
  );
}

function Actions({ message: { id, topic } }: { message: Message }) {
  const { replay, purge, isBusy } = useBuried();
  const { close } = useOpen();
  const buried = { ids: [id] };
  const onReplay = () => replay(buried);
  const onPurge = () =>
    void purge(buried, texts.messagesOf(1, topic)).then((isPurged) => isPurged && close());
  useCommands([
    { title: texts.replay, keys: "r", needs: "installation", run: onReplay },
    { title: texts.purge, needs: "installation", run: onPurge },
  ]);
  return (
    <>
      <Button size="sm" icon={RotateCw} needs="installation" keys="r" isBusy={isBusy} onClick={onReplay}>
        {texts.replay}
      </Button>
      <Button size="sm" icon={Trash2} needs="installation" isBusy={isBusy} onClick={onPurge}>
        {texts.purge}
      </Button>
    </>
  );
}

function Content({ message }: { message: Message }) {
  return (
    <>
      <KeyValues
        items={[
          [texts.state, texts.states[message.state] ?? message.state],
          [texts.tried, texts.times(message.attempt)],
          [texts.made, <Time key="made" at={message.created_at} />],
          message.state !== "buried" && [
            texts.due,
            message.due_at ? <Time key="due" at={message.due_at} /> : texts.afterAnother,
          ],
          !!message.key && [texts.key, message.key],
          [texts.id, <ShortId key="id" id={String(message.id)} />],
        ]}
      />
      {message.last_error && (
        <Section title={texts.error}>
          <Code text={message.last_error} />
        </Section>
      )}
      <Section title={texts.payload}>
        <Json value={message.payload} open={3} />
      </Section>
    </>
  );
}
