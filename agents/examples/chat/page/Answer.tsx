import type { UIMessage } from "ai";
import { taskOutput } from "devart/ai-sdk";
import type { RemoteTask } from "devart/browser";
import { useState } from "react";
import { QuestionForm } from "./QuestionForm.js";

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

export function Answer({ message, task }: { message: UIMessage; task: RemoteTask }) {
  const [problem, setProblem] = useState("");
  const attempt = (action: Promise<void>) =>
    action.then(() => setProblem(""), (error: Error) => setProblem(error.message));
  const { status, waits_for, question, files } = taskOutput(message) ?? {};
  const text = message.parts.map((it) => (it.type === "text" ? it.text : "")).join("").trim();
  const ending = status && ENDINGS[status];
  return (
    <article aria-label="Answer">
      {text && <p className="text">{text}</p>}
      {question && (
        <QuestionForm
          key={question.id}
          question={question}
          onAnswer={(answer) => attempt(task.answer(question, answer))}
        />
      )}
      {files?.map((file) => (
        <button key={file.id} className="file" onClick={() => attempt(task.readFile(file).then(save))}>
          Download {file.name}
        </button>
      ))}
      {problem && <p role="alert">{problem}</p>}
      {ending && <p className="status">{ending}</p>}
      {ending === undefined && (
        <p className="status running">
          {WAITS[waits_for ?? ""] ?? "Working"}
          <button onClick={() => attempt(task.cancel())}>Stop</button>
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
