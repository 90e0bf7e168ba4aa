import { ChevronRight } from "lucide-react";
import type { ReactNode } from "react";
import { cx } from "@/lib/cx";

interface FoldButtonProps {
  isOpen: boolean;
  setOpen: (isOpen: boolean) => void;
  className?: string;
  children: ReactNode;
}

/** Shows and hides what is below it. */
export function FoldButton({ isOpen, setOpen, className, children }: FoldButtonProps) {
  return (
    <button
      type="button"
      aria-expanded={isOpen}
      onClick={() => setOpen(!isOpen)}
      className={cx("flex items-center rounded text-left hover:bg-hover", className)}
    >
      <ChevronRight
        aria-hidden
        className={cx("size-4 shrink-0 text-muted transition-transform", isOpen && "rotate-90")}
      />
      {children}
    </button>
  );
}
