import { useChat } from "@ai-sdk/react";
import type { openChat } from "devart/ai-sdk";
import { Answer } from "./Answer.js";
import { Composer } from "./Composer.js";
import { Sent } from "./Sent.js";

const SUGGESTIONS = ["I would like a refund", "Where is order A-1001?"];

export function Chat({ connectUrl, ...options }: Awaited<ReturnType<typeof openChat>>) {
  const { messages, sendMessage, regenerate, status, error } = useChat(options);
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
              <Sent key={it.id} message={it} onEdit={sendMessage} />
            ) : (
              <Answer
                key={it.id}
                message={it}
                task={options.transport.task(it.id)}
                connectUrl={connectUrl}
                onRegenerate={() => regenerate({ messageId: it.id })}
              />
            ),
          )}
          {error && <p role="alert">{error.message}</p>}
        </div>
      </div>
      <Composer isBusy={status === "submitted"} onSend={sendMessage} />
    </main>
  );
}
