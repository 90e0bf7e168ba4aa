import { useCan } from "@/api";
import { Page } from "@/app";
import { texts } from "@/texts/health";
import { Tabs } from "@/ui";
import { Alerts } from "./Alerts";
import { DeadLetters } from "./DeadLetters";
import { Deliveries } from "./Deliveries";
import { totalsOf } from "./health";
import { Parts } from "./Parts";
import { useHealth } from "./use-health";

export default function HealthPage() {
  const health = useHealth().data;
  const can = useCan();
  const buried = health && totalsOf(health).buried;
  return (
    <Page title={texts.title}>
      <Tabs
        label={texts.title}
        tabs={[
          { id: "parts", label: texts.parts, content: <Parts /> },
          can("installation") && {
            id: "dead",
            label: texts.dead,
            count: buried || undefined,
            content: <DeadLetters />,
          },
          { id: "github", label: texts.deliveries, content: <Deliveries /> },
          { id: "alerts", label: texts.alerts, content: <Alerts /> },
        ]}
      />
    </Page>
  );
}
