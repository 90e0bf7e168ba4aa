import { Plus } from "lucide-react";
import { useState } from "react";
import { useCan } from "@/api";
import { Page, useCommands } from "@/app";
import { texts } from "@/texts/settings";
import { Button, Tabs } from "@/ui";
import { AccountForm } from "./AccountForm";
import { Accounts } from "./Accounts";
import { Grants } from "./Grants";
import { Repositories } from "./Repositories";
import { Rules } from "./Rules";
import { SettingList } from "./SettingList";

export default function SettingsPage() {
  const can = useCan();
  const [isAdding, setAdding] = useState(false);
  const add = () => setAdding(true);
  useCommands([{ title: texts.addAccount, keys: "c", needs: "supervisor", run: add }]);
  return (
    <Page
      narrow
      title={texts.title}
      actions={
        <Button icon={Plus} needs="supervisor" keys="c" onClick={add}>
          {texts.addAccount}
        </Button>
      }
    >
      <Tabs
        label={texts.title}
        tabs={[
          { id: "settings", label: texts.settings, content: <SettingList /> },
          { id: "grants", label: texts.grants.tab, content: <Grants /> },
          ...(can("supervisor") ? [{ id: "repositories", label: texts.repositories.tab, content: <Repositories /> }] : []),
          { id: "github", label: texts.rules.tab, content: <Rules /> },
          { id: "accounts", label: texts.accounts, content: <Accounts add={add} /> },
        ]}
      />
      {isAdding && <AccountForm onClose={() => setAdding(false)} />}
    </Page>
  );
}
