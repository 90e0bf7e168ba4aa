// Answers a task's question: outlines the answer, then writes it. Neither call is paid for twice.
import { Agent } from "devart";
import OpenAI from "openai";

const model = process.env.DEVART_MODEL ?? "mock";

await new Agent().run<{ question?: string }>(async (task) => {
  const openai = new OpenAI(await task.gateway());
  const ask = async (input: string): Promise<string> =>
    (await openai.responses.create({ model, input }, { signal: task.signal })).output_text;

  const question = task.payload.question ?? task.title;
  const outline = await task.step("outline", () => ask(`Outline an answer to: ${question}`), {
    effect: "pure",
  });
  task.log.info(`The outline has ${outline.length} characters.`);
  return { answer: await ask(`Answer "${question}" with this outline:\n${outline}`) };
});
