import { asSentence } from "@/api/problem";
import { Callout } from "@/ui";

export function Warnings({ warnings }: { warnings: readonly { message: string }[] }) {
  return warnings.map(({ message }) => <Callout key={message} tone="person" title={asSentence(message)} />);
}
