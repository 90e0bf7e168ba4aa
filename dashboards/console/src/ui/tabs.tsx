import { Tabs as Radix } from "radix-ui";
import type { ReactNode } from "react";
import { useSearch, useSetSearch } from "@/routing/url";
import { Count } from "./time";

export interface Tab {
  id: string;
  label: string;
  count?: number | undefined;
  content: ReactNode;
}

interface TabsProps {
  tabs: readonly (Tab | false | null | undefined)[];
  /** The name under which the address says which one is open. */
  param?: string;
  label?: string;
}

export function Tabs({ tabs, param = "tab", label }: TabsProps) {
  const asked = useSearch()[param];
  const setSearch = useSetSearch();
  const shown = tabs.filter((tab): tab is Tab => !!tab);
  const first = shown[0]?.id ?? "";
  const open = shown.find((tab) => tab.id === asked)?.id ?? first;
  return (
    <Radix.Root
      value={open}
      onValueChange={(next) => setSearch({ [param]: next === first ? undefined : next })}
      className="flex min-h-0 grow flex-col"
    >
      <Radix.List aria-label={label} className="scroll-slim flex shrink-0 gap-4 overflow-x-auto border-b">
        {shown.map((tab) => (
          <Radix.Trigger
            key={tab.id}
            value={tab.id}
            className="-mb-px flex h-9 items-center gap-1 rounded-t border-b-2 border-transparent text-sm whitespace-nowrap text-muted transition-colors hover:text-ink focus-visible:-outline-offset-2 data-[state=active]:border-accent data-[state=active]:text-ink"
          >
            {tab.label}
            {tab.count !== undefined && (
              <span className="text-xs text-faint">
                <Count value={tab.count} />
              </span>
            )}
          </Radix.Trigger>
        ))}
      </Radix.List>
      {shown.map((tab) => (
        <Radix.Content key={tab.id} value={tab.id} className="flex min-h-0 grow flex-col pt-4 focus-visible:-outline-offset-2">
          {tab.content}
        </Radix.Content>
      ))}
    </Radix.Root>
  );
}
