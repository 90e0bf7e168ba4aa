import { convertFileListToFileUIParts, type FileUIPart } from "ai";
import { useState } from "react";

interface Props {
  isBusy: boolean;
  onSend: (message: { text: string; files: FileUIPart[] }) => void;
}

export function Composer({ isBusy, onSend }: Props) {
  const [text, setText] = useState("");
  const [files, setFiles] = useState<FileUIPart[]>([]);
  const attach = async (input: HTMLInputElement) => {
    setFiles(await convertFileListToFileUIParts(input.files ?? undefined));
    input.value = "";
  };
  return (
    <form
      className="composer"
      onSubmit={(event) => {
        event.preventDefault();
        onSend({ text, files });
        setText("");
        setFiles([]);
      }}
    >
      {files.map((file, index) => (
        <button
          key={index}
          type="button"
          className="file"
          aria-label={`Remove ${file.filename}`}
          onClick={() => setFiles(files.toSpliced(index, 1))}
        >
          {file.filename} ×
        </button>
      ))}
      <fieldset>
        <label className="attach">
          Attach
          <input type="file" multiple onChange={(it) => attach(it.target)} />
        </label>
        <input
          aria-label="Message"
          placeholder="Write a message"
          value={text}
          onChange={(it) => setText(it.target.value)}
          autoFocus
        />
        <button className="primary" disabled={isBusy || (!text.trim() && files.length === 0)}>
          Send
        </button>
      </fieldset>
    </form>
  );
}
