import { texts } from "@/texts/keys";
import { Dialog } from "./dialog";

/** Takes the place of a new key after a repeated request, because the API stores no secrets. */
export function LostKey({ name, onClose }: { name: string; onClose: () => void }) {
  return <Dialog open onOpenChange={onClose} title={name} description={texts.keyLost} />;
}
