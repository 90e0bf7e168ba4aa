import { isToolUIPart, type UIMessage } from "ai";
import { taskOutput } from "devart/ai-sdk";
import type { RemoteTask } from "devart/browser";
import { useState } from "react";
import { QuestionForm } from "./QuestionForm.js";
import { ToolCard } from "./ToolCard.js";

const ENDINGS: Record<string, string> = {
  DONE: "",
  SKIPPED: "Not answered",
  FAILED: "Not answered",
  CANCELLED: "Stopped",
};
const WAITS: Record<string, string> = {
  question: "Waiting for you",
  people: "Waiting for our team",
  money: "Waiting for our team",
};

interface Props {
  message: UIMessage;
  task: RemoteTask;
  connectUrl: (server: string) => string;
  onRegenerate: () => void;
}

export function Answer({ message, task, connectUrl, onRegenerate }: Props) {
  const [problem, setProblem] = useState("");
  const attempt = (action: Promise<void>) =>
    action.then(() => setProblem(""), (error: Error) => setProblem(error.message));
  const { status, waits_for, recovering, question, files } = taskOutput(message) ?? {};
  const ending = status && ENDINGS[status];
  return (
    <article aria-label="Answer">
      {message.parts.map((part, index) => {
        if (isToolUIPart(part)) return <ToolCard key={index} part={part} />;
        return part.type === "text" && part.text.trim() && <p key={index} className="text">{part.text.trim()}</p>;
      })}
      {question && (
        <QuestionForm
          key={question.id}
          question={question}
          connectUrl={connectUrl}
          onAnswer={(answer) => attempt(task.answer(question, answer))}
        />
      )}
      {files?.map((file) => (
        <button key={file.id} className="file" onClick={() => attempt(task.readFile(file).then(save))}>
          Download {file.name}
        </button>
      ))}
      {problem && <p role="alert">{problem}</p>}
      {ending === undefined ? (
        <p className="status running">
          {recovering ? "Reconnecting to the agent" : (WAITS[waits_for ?? ""] ?? "Working")}
          <button onClick={() => attempt(task.cancel())}>Stop</button>
        </p>
      ) : (
        <p className="status">
          {ending && <span>{ending}</span>}
          <button onClick={onRegenerate}>Regenerate</button>
        </p>
      )}
    </article>
  );
}

function save(file: File): void {
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement("a"), { href, download: file.name }).click();
  URL.revokeObjectURL(href);
}
