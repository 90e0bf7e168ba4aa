import { writeJson } from "@/api";
import { shellWord } from "@/lib/format";
import type { texts } from "@/texts/keys";

export type Client = keyof typeof texts.clients;

const CLAUDE_MODELS = ["MODEL", "DEFAULT_HAIKU_MODEL", "DEFAULT_SONNET_MODEL", "DEFAULT_OPUS_MODEL"];

/** How the model names begin that a coding assistant recognizes. */
export const FAMILIES = { claude: "claude-", codex: "gpt-" };

/** The model to preselect for a client. Only Claude Code uses several, and so prefers a pattern. */
export function defaultModel(client: Client, names: readonly string[]): string | undefined {
  const own = client === "claude" || client === "codex" ? names.filter((name) => name.startsWith(FAMILIES[client])) : [];
  const wantsPattern = client === "claude" && own.length > 0;
  const candidates = own.length > 0 ? own : names;
  return candidates.find((name) => name.includes("*") === wantsPattern) ?? candidates[0];
}

function exported(variables: Record<string, string>): string {
  return Object.entries(variables)
    .map(([name, value]) => `export ${name}=${shellWord(value)}`)
    .join("\n");
}

/** The texts that point each client at the gateway. */
export function settingsOf(gatewayUrl: string, secret: string, model: string): Record<Client, string[]> {
  const root = gatewayUrl.replace(/\/+$/, "");
  const baseURL = `${root}/v1`;
  const key = exported({ DEVART_GATEWAY_KEY: secret });
  // A pattern such as claude-* serves Claude Code's own model names.
  const models = Object.fromEntries(model.includes("*") ? [] : CLAUDE_MODELS.map((name) => [`ANTHROPIC_${name}`, model] as const));
  const devart = { npm: "@ai-sdk/openai-compatible", options: { baseURL, apiKey: "{env:DEVART_GATEWAY_KEY}" }, models: { [model]: {} } };
  return {
    claude: [exported({ ANTHROPIC_BASE_URL: root, ANTHROPIC_AUTH_TOKEN: secret, ENABLE_TOOL_SEARCH: "true", ...models })],
    codex: [
      `model = ${writeJson(model)}
model_provider = "devart"
model_providers.devart = { name = "devart", base_url = ${writeJson(baseURL)}, env_key = "DEVART_GATEWAY_KEY" }`,
      key,
    ],
    opencode: [writeJson({ model: `devart/${model}`, provider: { devart } }, 2), key],
    openai: [exported({ OPENAI_BASE_URL: baseURL, OPENAI_API_KEY: secret })],
    anthropic: [exported({ ANTHROPIC_BASE_URL: root, ANTHROPIC_API_KEY: secret })],
  };
}
