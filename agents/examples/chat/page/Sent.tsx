import type { FileUIPart, UIMessage } from "ai";
import { useState } from "react";

interface Props {
  message: UIMessage;
  onEdit: (message: { messageId: string; text: string; files: FileUIPart[] }) => void;
}

export function Sent({ message, onEdit }: Props) {
  const [draft, setDraft] = useState<string>();
  const files = message.parts.filter((it) => it.type === "file");
  const text = message.parts.flatMap((it) => (it.type === "text" ? it.text : [])).join("\n");
  const save = () => {
    onEdit({ messageId: message.id, text: draft ?? text, files });
    setDraft(undefined);
  };
  return (
    <article className="sent" aria-label="Your message">
      {files.map((file, index) =>
        /^image\/(png|jpeg|gif|webp)$/.test(file.mediaType) ? (
          <img key={index} src={file.url} alt={file.filename} />
        ) : (
          <span key={index} className="file">{file.filename}</span>
        ),
      )}
      {draft === undefined ? (
        <>
          {text && <p className="text">{text}</p>}
          <p className="status"><button onClick={() => setDraft(text)}>Edit</button></p>
        </>
      ) : (
        <form action={save}>
          <fieldset>
            <input aria-label="Edited text" value={draft} onChange={(it) => setDraft(it.target.value)} required autoFocus />
            <button className="primary">Save</button>
            <button type="button" onClick={() => setDraft(undefined)}>Cancel</button>
          </fieldset>
        </form>
      )}
    </article>
  );
}
