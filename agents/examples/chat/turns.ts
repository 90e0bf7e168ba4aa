import { Devart } from "devart";

const { tasks } = new Devart();

export async function createTurn(customer: string, chat: string, text: string, files: File[]) {
  const options = { capability: "chat", customer, conversation: `${customer}/${chat}` };
  return (await tasks.create(text, { ...options, files, budget_usd: 0.5 })).id;
}

export async function listTurns(customer: string, chat: string) {
  const turns = await tasks.list({ customer, conversation: `${customer}/${chat}` });
  return Promise.all(
    turns.reverse().map(async (task) => {
      const { id, status, result } = task.record;
      return { id, status, result, message: task.message, files: await task.files() };
    }),
  );
}

export async function tokenFor(customer: string, taskId: string) {
  const task = await tasks.get(taskId);
  return task.record.customer === customer ? task.accessToken() : undefined;
}
