import { GitPullRequestCreate } from "lucide-react";
import { lazy, Suspense, useState } from "react";
import { texts } from "@/texts/app";
import { Button } from "@/ui/button";
import { useCommands } from "./commands";

const AssignForm = lazy(() => import("@/ui/assign-form"));

interface AssignButtonProps {
  /** The page's main action, which has the key `c`. */
  isPrimary?: boolean;
  repository?: string | undefined;
}

/** Opens the form for a new assignment, also from the palette. */
export function AssignButton({ isPrimary = false, repository }: AssignButtonProps) {
  const [isOpen, setOpen] = useState(false);
  const keys = isPrimary ? "c" : undefined;
  useCommands([{ title: texts.assign, keys, needs: "supervisor", run: () => setOpen(true) }]);
  return (
    <>
      <Button kind={isPrimary ? "primary" : "plain"} icon={GitPullRequestCreate} needs="supervisor" keys={keys} onClick={() => setOpen(true)}>
        {texts.assign}
      </Button>
      <Suspense>{isOpen && <AssignForm repository={repository} onClose={() => setOpen(false)} />}</Suspense>
    </>
  );
}
