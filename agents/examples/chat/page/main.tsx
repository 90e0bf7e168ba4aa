import { createRoot } from "react-dom/client";
import { Chat } from "./Chat.js";
import { loadChat } from "./backend.js";

const id = new URLSearchParams(location.search).get("chat") ?? crypto.randomUUID().slice(0, 8);
history.replaceState(null, "", `?chat=${encodeURIComponent(id)}`);

const root = createRoot(document.getElementById("root")!);
loadChat(id).then(
  (chat) => root.render(<Chat {...chat} />),
  (error: Error) => root.render(<p role="alert">{error.message}</p>),
);
