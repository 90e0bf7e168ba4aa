import { UserPlus } from "lucide-react";
import { useState } from "react";
import { useCan } from "@/api";
import { useSignInMethods } from "@/api/sign-in-methods";
import { Page, useCommands } from "@/app";
import { useList } from "@/live";
import { texts } from "@/texts/people";
import { Button, DataTable, EmptyState, KeysToRotate } from "@/ui";
import { ofInstallation, ofProject, ofSupervisors } from "./columns";
import { Groups } from "./Groups";
import { InviteForm } from "./InviteForm";
import { You } from "./You";

export default function PeoplePage() {
  const can = useCan();
  const { oidcName } = useSignInMethods();
  const [isInviting, setInviting] = useState(false);
  const invite = () => setInviting(true);
  useCommands([{ title: texts.invite, keys: "c", needs: "installation", run: invite }]);
  return (
    <Page
      title={texts.title}
      actions={
        <Button kind="primary" icon={UserPlus} needs="installation" keys="c" onClick={invite}>
          {texts.invite}
        </Button>
      }
    >
      <You />
      <KeysToRotate />
      {can("installation") && oidcName !== null && <Groups />}
      {can("supervisor") && <People invite={invite} />}
      {isInviting && <InviteForm onClose={() => setInviting(false)} />}
    </Page>
  );
}

function People({ invite }: { invite: () => void }) {
  const people = useList("/api/users", { query: { with_projects: true } });
  const can = useCan();
  const columns = can("installation") ? ofInstallation : can("admin") ? ofProject : ofSupervisors;
  return (
    <DataTable
      list={people}
      columns={columns}
      opens="person"
      label={texts.title}
      empty={
        <EmptyState
          title={texts.none}
          action={
            <Button icon={UserPlus} needs="installation" onClick={invite}>
              {texts.invite}
            </Button>
          }
        >
          {texts.noneBody}
        </EmptyState>
      }
    />
  );
}
