import { openChat } from "devart/ai-sdk";
import { createRoot } from "react-dom/client";
import { Chat } from "./Chat.js";

const id = new URLSearchParams(location.search).get("chat") ?? crypto.randomUUID().slice(0, 8);
history.replaceState(null, "", `?chat=${encodeURIComponent(id)}`);

const root = createRoot(document.getElementById("root")!);
openChat(`/chats/${encodeURIComponent(id)}`).then(
  (chat) => root.render(<Chat {...chat} />),
  (error: Error) => root.render(<p role="alert">{error.message}</p>),
);
