import { Pencil, Trash2 } from "lucide-react";
import { useState } from "react";
import { apiQuery, useQuery } from "@/api";
import { Details, type DetailsProps, Section, useCommands, useOpen } from "@/app";
import { UNPUBLISHED_MS } from "@/live";
import { texts } from "@/texts/knowledge";
import {
  Badge,
  Button,
  Callout,
  Copy,
  Count,
  formatSize,
  Json,
  KeyValues,
  ShortId,
  Time,
} from "@/ui";
import { DocumentForm } from "./DocumentForm";
import { DocumentMark, type DocumentText } from "./document";
import { useRemoval } from "./use-removal";

const ASKED_MS = 3_000;

export default function DocumentDetails({ id }: DetailsProps) {
  const document = useQuery({
    ...apiQuery("/api/knowledge/{id}", { path: { id } }),
    refetchInterval: ({ state }) => (state.data?.status === "PENDING" ? ASKED_MS : UNPUBLISHED_MS),
  });
  return (
    <Details
      query={document}
      title={({ title }) => title}
      mark={({ status }) => <DocumentMark isAlone status={status} />}
      subtitle={({ source }) => source}
      actions={(document) => <Actions document={document} />}
    >
      {(document) => (
        <>
          <Standing document={document} />
          <About document={document} />
          <Text content={document.content} />
        </>
      )}
    </Details>
  );
}

function Actions({ document }: { document: DocumentText }) {
  const [isEditing, setEditing] = useState(false);
  const { current, close } = useOpen();
  const { remove, isBusy } = useRemoval();
  const edit = () => setEditing(true);
  const ask = () => void remove([document]).then((isSure) => isSure && current && close());
  useCommands([
    { title: texts.edit, keys: "e", needs: "supervisor", run: edit },
    { title: texts.remove, needs: "supervisor", run: ask },
  ]);
  return (
    <>
      <Button size="sm" icon={Pencil} needs="supervisor" keys="e" onClick={edit}>
        {texts.edit}
      </Button>
      <Button size="sm" icon={Trash2} needs="supervisor" isBusy={isBusy} onClick={ask}>
        {texts.remove}
      </Button>
      {isEditing && <DocumentForm document={document} onClose={() => setEditing(false)} />}
    </>
  );
}

function Standing({ document: { status, error } }: { document: DocumentText }) {
  if (status === "PENDING") return <Callout tone="info" title={texts.pendingHint} />;
  if (status !== "FAILED") return null;
  return (
    <Callout tone="failed" title={texts.failedTitle}>
      {error}
    </Callout>
  );
}

function About({ document }: { document: DocumentText }) {
  const hasMetadata = Object.keys(document.metadata).length > 0;
  return (
    <>
      <KeyValues
        items={[
          [texts.state, <DocumentMark key="state" status={document.status} />],
          [texts.passages, <Count key="passages" value={document.passages} />],
          !!document.embedding_model && [texts.model, document.embedding_model],
          document.trust === "external" && [
            texts.external,
            <span key="trust">
              <Badge tone="amber">{texts.external}</Badge> {texts.externalHint}
            </span>,
          ],
          [texts.added, <Time key="added" at={document.created_at} />],
          [texts.updated, <Time key="updated" at={document.updated_at} />],
          [texts.id, <ShortId key="id" id={document.id} />],
        ]}
      />
      {hasMetadata && (
        <Section title={texts.metadata}>
          <Json value={document.metadata} open={2} />
        </Section>
      )}
    </>
  );
}

/** So much of a text is drawn before anybody asks for all. */
const SHOWN = 20_000;

function Text({ content }: { content: string }) {
  const [isWhole, setWhole] = useState(content.length <= SHOWN);
  return (
    <Section title={texts.content} actions={<Copy text={content} />}>
      <div className="rounded border px-4 py-3 text-sm leading-6 break-words whitespace-pre-wrap">
        {isWhole ? content : content.slice(0, SHOWN)}
      </div>
      {!isWhole && (
        <Button size="sm" className="self-start" onClick={() => setWhole(true)}>
          {texts.showAll(formatSize(content.length))}
        </Button>
      )}
    </Section>
  );
}
