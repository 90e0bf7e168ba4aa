import { writeJson } from "@/api";
import { shellWord } from "@/lib/format";
import { texts } from "@/texts/models";

export type Client = keyof typeof texts.clients;

/** Code that calls a model through the gateway, and runs as it is once DEVART_API_KEY is set. */
export function snippetsOf(gatewayUrl: string, name: string): Record<Client, string> {
  const url = `${gatewayUrl.replace(/\/+$/, "")}/v1`;
  const [base, model, prompt] = [writeJson(url), writeJson(name), writeJson(texts.prompt)];
  const messages = `[{"role": "user", "content": ${prompt}}]`;
  return {
    task: `from devart import AgentSDK
from openai import OpenAI

sdk = AgentSDK.from_env()

def handle(task):
    client = OpenAI(**sdk.gateway(task))
    messages = [{"role": "user", "content": task.title}]
    reply = client.chat.completions.create(model=${model}, messages=messages)
    return reply.choices[0].message.content

sdk.run(handle)`,
    openai: `import os
from openai import OpenAI

client = OpenAI(base_url=${base}, api_key=os.environ["DEVART_API_KEY"])
reply = client.chat.completions.create(model=${model}, messages=${messages})
print(reply.choices[0].message.content)`,
    anthropic: `import os
from anthropic import Anthropic

client = Anthropic(base_url=${base}, api_key=os.environ["DEVART_API_KEY"])
reply = client.messages.create(model=${model}, max_tokens=1024, messages=${messages})
print(reply.content[0].text)`,
    node: `import OpenAI from "openai";

const client = new OpenAI({ baseURL: ${base}, apiKey: process.env.DEVART_API_KEY });
const reply = await client.chat.completions.create({ model: ${model}, messages: ${messages} });
console.log(reply.choices[0].message.content);`,
    curl: `curl ${shellWord(`${url}/chat/completions`)} \\
  -H "Authorization: Bearer $DEVART_API_KEY" -H 'Content-Type: application/json' \\
  -d ${shellWord(`{"model": ${model}, "messages": ${messages}}`)}`,
  };
}
