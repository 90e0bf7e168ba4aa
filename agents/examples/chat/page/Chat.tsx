import { useChat } from "@ai-sdk/react";
import type { UIMessage } from "ai";
import { Answer } from "./Answer.js";
import { Composer } from "./Composer.js";
import type { loadChat } from "./backend.js";

const SUGGESTIONS = ["I would like a refund", "What can you do?"];

export function Chat(options: Awaited<ReturnType<typeof loadChat>>) {
  const { messages, sendMessage, status, error } = useChat({ ...options, resume: true });
  return (
    <main>
      <header>
        <span className="logo" aria-hidden>F</span>
        <h1>Fern &amp; Kettle <small>Customer support</small></h1>
        <a href="/">New chat</a>
      </header>
      <div className="scroller">
        <div role="log">
          {messages.length === 0 && (
            <section className="welcome">
              <h2>How can we help?</h2>
              <p>Ask about an order, or attach a receipt.</p>
              {SUGGESTIONS.map((text) => (
                <button key={text} onClick={() => sendMessage({ text })}>{text}</button>
              ))}
            </section>
          )}
          {messages.map((it) =>
            it.role === "user" ? (
              <Sent key={it.id} message={it} />
            ) : (
              <Answer key={it.id} message={it} task={options.transport.task(it.id)} />
            ),
          )}
          {error && <p role="alert">{error.message}</p>}
        </div>
      </div>
      <Composer isBusy={status === "submitted" || status === "streaming"} onSend={sendMessage} />
    </main>
  );
}

function Sent({ message }: { message: UIMessage }) {
  return (
    <article className="sent" aria-label="Your message">
      {message.parts.map((part, index) => {
        if (part.type === "file") return <span key={index} className="file">{part.filename}</span>;
        return part.type === "text" && <p key={index} className="text">{part.text}</p>;
      })}
    </article>
  );
}
