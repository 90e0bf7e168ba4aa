import { cx } from "@/lib/cx";
import { texts } from "@/texts/ui";
import { Button } from "./button";

interface NewsProps {
  count: number;
  show: () => void;
  /** Where it lies: over a list, unless said otherwise. */
  className?: string;
}

/** That there are rows which are not shown yet, lest they move what somebody reads. */
export function News({ count, show, className = "absolute inset-x-0 top-10 z-10" }: NewsProps) {
  return (
    <div role="status" className={cx("pointer-events-none flex justify-center", className)}>
      {count > 0 && (
        <Button kind="primary" size="sm" className="pointer-events-auto appears" onClick={show}>
          {texts.news(count)}
        </Button>
      )}
    </div>
  );
}
