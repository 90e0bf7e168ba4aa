import type { Question } from "devart/browser";
import { Fragment, useState, useTransition } from "react";
import { show } from "./show";

interface Props {
  question: Question;
  connectUrl: (server: string) => string;
  onAnswer: (answer: unknown) => Promise<void>;
}

export function QuestionForm({ question, connectUrl, onAnswer }: Props) {
  const [text, setText] = useState("");
  const [isSending, startSending] = useTransition();
  const send = (answer: unknown) => startSending(() => onAnswer(answer));
  if (question.connection) {
    const url = connectUrl(question.connection.server);
    return (
      <section className="question">
        <h2>{question.text}</h2>
        <fieldset disabled={isSending}>
          <button className="primary" onClick={() => open(url, "_blank", "noopener")}>Connect</button>
          <button onClick={() => send(false)}>Not now</button>
        </fieldset>
      </section>
    );
  }
  if (question.kind === "approval") {
    return (
      <section className="question">
        <h2>Please confirm</h2>
        {/* The text also says if the tool has run before. */}
        <p>{question.text}</p>
        <dl>
          {Object.entries(question.arguments ?? {}).map(([name, value]) => (
            <Fragment key={name}>
              <dt>{name}</dt>
              <dd>{typeof value === "string" ? value : show(value)}</dd>
            </Fragment>
          ))}
        </dl>
        <fieldset disabled={isSending}>
          <button className="primary" onClick={() => send(true)}>Confirm</button>
          <button onClick={() => send(false)}>Decline</button>
        </fieldset>
      </section>
    );
  }
  return (
    <form className="question" action={() => send(text)}>
      <label htmlFor={question.id}>{question.text}</label>
      <fieldset disabled={isSending}>
        <input id={question.id} value={text} onChange={(it) => setText(it.target.value)} required autoFocus />
        <button className="primary">Reply</button>
      </fieldset>
    </form>
  );
}
