import { Plus } from "lucide-react";
import { useState } from "react";
import { Page, useCommands } from "@/app";
import { texts } from "@/texts/services";
import { Button } from "@/ui";
import { ServiceForm } from "./ServiceForm";
import { ServiceStatusPanel } from "./ServiceStatusPanel";

export default function ServicesPage() {
  const [isAdding, setAdding] = useState(false);
  const add = () => setAdding(true);
  useCommands([{ title: texts.add, keys: "c", needs: "admin", run: add }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={Plus} needs="admin" keys="c" onClick={add}>
          {texts.add}
        </Button>
      }
    >
      <ServiceStatusPanel add={add} />
      {isAdding && <ServiceForm onClose={() => setAdding(false)} />}
    </Page>
  );
}
