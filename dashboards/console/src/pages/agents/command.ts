import { shellWord } from "@/lib/format";

/** Makes an agent to begin with, in a clone of devart. Its work is still to be written. */
export const prepareCommand = [
  "cp -r agents/template my-agent",
  "python3 -m venv my-agent/.venv",
  "my-agent/.venv/bin/pip install --quiet './agents/sdk[openai]'",
].join("\n");

/** Starts it with this key. From then on it takes real tasks. */
export function startCommand(apiUrl: string, key: string): string {
  return [
    `DEVART_API_URL=${shellWord(apiUrl)} \\`,
    `DEVART_API_KEY=${shellWord(key)} \\`,
    "  my-agent/.venv/bin/python my-agent/agent.py",
  ].join("\n");
}
