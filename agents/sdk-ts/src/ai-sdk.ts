// The entry point `devart/ai-sdk`: conversations for `useChat` and `streamText`. It needs the package `ai`.
export { type ChatOptions, DevartChatTransport, taskOutput } from "./chat-transport.js";
export { modelMessages, type ModelMessagesOptions } from "./model-messages.js";
export { openChat } from "./open-chat.js";
export type { Transcript } from "./transcripts.js";
export { uiMessages } from "./ui-messages.js";
