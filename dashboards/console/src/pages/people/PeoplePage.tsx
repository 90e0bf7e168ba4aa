import { UserPlus } from "lucide-react";
import { useMemo, useState } from "react";
import { useCan } from "@/api";
import { useSignInMethods } from "@/api/sign-in-methods";
import { Page, useCommands } from "@/app";
import { type RowOf, useList } from "@/live";
import { texts } from "@/texts/people";
import { Badge, Button, type Column, DataTable, EmptyState, Mark, Time } from "@/ui";
import { Groups } from "./Groups";
import { InviteForm } from "./InviteForm";
import { useRoleLabel } from "./roles";
import { You } from "./You";

type Person = RowOf<"/api/users">;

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
      {can("installation") && oidcName !== null && <Groups />}
      {can("supervisor") && <People invite={invite} />}
      {isInviting && <InviteForm onClose={() => setInviting(false)} />}
    </Page>
  );
}

function People({ invite }: { invite: () => void }) {
  const people = useList("/api/users");
  const isAdmin = useCan()("installation");
  const header = useRoleLabel();
  const all = useMemo(() => columns.map((it) => (it.id === "role" ? { ...it, header } : it)), [header]);
  return (
    <DataTable
      list={people}
      // Only admins are told the rest.
      columns={isAdmin ? all : columns.slice(0, 2)}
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

const columns: Column<Person>[] = [
  {
    id: "email",
    header: texts.person,
    width: "minmax(200px, 2fr)",
    phone: "title",
    sort: ({ email }) => email,
    cell: ({ email }) => <span className="truncate">{email}</span>,
  },
  {
    id: "role",
    header: texts.role,
    width: "minmax(110px, 1fr)",
    phone: "detail",
    sort: ({ role }) => role,
    cell: ({ role }) =>
      role ? texts.roles[role] : <span className="text-muted">{texts.noRole}</span>,
  },
  {
    id: "known",
    header: texts.knownAt,
    width: "minmax(120px, 1fr)",
    from: 760,
    cell: ({ known_at }) => (
      <span className="flex gap-1">
        {known_at.map((system) => (
          <Badge key={system}>{texts.systems[system] ?? system}</Badge>
        ))}
      </span>
    ),
  },
  {
    id: "seen",
    header: texts.since,
    width: "120px",
    align: "right",
    phone: "detail",
    sort: ({ last_sign_in_at }) => last_sign_in_at,
    cell: ({ invited_until, last_sign_in_at, suspended_at }) => {
      if (suspended_at) return <Mark state="off" label={texts.suspended} />;
      if (invited_until) return <Mark state="waiting" label={texts.invited} />;
      if (last_sign_in_at) return <Time at={last_sign_in_at} />;
      return <span className="text-muted">{texts.never}</span>;
    },
  },
];
