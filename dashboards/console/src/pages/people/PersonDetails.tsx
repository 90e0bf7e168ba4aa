import { Trash2 } from "lucide-react";
import { apiQuery, useCan, useMe, useQuery } from "@/api";
import { Details, type DetailsProps, PageLink, Section, useCommands } from "@/app";
import type { RowOf } from "@/live";
import { texts } from "@/texts/people";
import { Badge, Button, Callout, KeysToRotate, KeyValues, Select, ShortId, Time } from "@/ui";
import { roleOptions, rolesOf, useRoleLabel } from "./roles";
import { usePersonActions } from "./use-person-actions";
import { UserProjects } from "./UserProjects";

type Person = RowOf<"/api/users">;

const none = { value: "none", label: texts.noRole, detail: texts.roleHints.none } as const;

export default function PersonDetails({ id }: DetailsProps) {
  const person = useQuery(apiQuery("/api/users/{id}", { path: { id } }));
  const seesAll = useCan()("installation");
  return (
    <Details
      query={person}
      title={({ email }) => email}
      subtitle={(person) => (seesAll ? rolesOf(person) : texts.roles[person.role ?? ""])}
      actions={(person) => <Actions person={person} />}
    >
      {(person) => (
        <>
          <UserProjects projects={person.projects ?? []} />
          <Role person={person} />
          <KeysToRotate userId={person.id} />
          <About person={person} />
        </>
      )}
    </Details>
  );
}

function Actions({ person }: { person: Person }) {
  const isMe = useMe()?.id === person.id;
  const { remove, inviteAgain, toggleSuspension, isBusy, dialog } = usePersonActions(person);
  const isInvited = !!person.invited_until;
  const word = isInvited ? texts.withdraw : texts.remove;
  useCommands([
    !isMe && { title: word, needs: "installation", run: remove },
    isInvited && { title: texts.inviteAgain, needs: "installation", run: inviteAgain },
  ]);
  return (
    <>
      {isInvited && (
        <Button size="sm" needs="installation" isBusy={isBusy} onClick={inviteAgain}>
          {texts.inviteAgain}
        </Button>
      )}
      {!isInvited && (
        <Button size="sm" needs="installation" isBusy={isBusy} blocked={isMe && texts.suspendYourself} onClick={toggleSuspension}>
          {person.suspended_at ? texts.unsuspend : texts.suspend}
        </Button>
      )}
      <Button
        size="sm"
        icon={Trash2}
        needs="installation"
        isBusy={isBusy}
        blocked={isMe && texts.notYourself}
        onClick={remove}
      >
        {word}
      </Button>
      {dialog}
    </>
  );
}

function Role({ person }: { person: Person }) {
  const isMe = useMe()?.id === person.id;
  const isAdmin = useCan()("installation");
  const { setRole, isBusy } = usePersonActions(person);
  const roleLabel = useRoleLabel();
  if (!isAdmin) return null;
  // An invitation's role can be changed, but not removed.
  const options = person.invited_until && person.role ? roleOptions : [none, ...roleOptions];
  return (
    <Section title={roleLabel}>
      <div className="max-w-80">
        <Select
          label={roleLabel}
          options={options}
          value={person.role ?? "none"}
          disabled={isMe || isBusy}
          onChange={(next) => setRole(next === "none" ? null : next)}
        />
      </div>
      <p className="text-xs text-muted">{isMe ? texts.yourself : texts.roleHint}</p>
    </Section>
  );
}

function About({ person }: { person: Person }) {
  const isAdmin = useCan()("installation");
  const { id, known_at, invited_until, last_sign_in_at, suspended_at } = person;
  return (
    <>
      {invited_until && (
        <Callout
          tone="info"
          title={
            <>
              {texts.invitedUntil} <Time at={invited_until} />
            </>
          }
        />
      )}
      <KeyValues
        items={[
          isAdmin && !invited_until && [texts.since, <Time key="seen" at={last_sign_in_at} />],
          !!suspended_at && [texts.suspended, <Time key="suspended" at={suspended_at} />],
          known_at.length > 0 && [
            texts.knownAt,
            <span key="known" className="flex gap-1">
              {known_at.map((system) => (
                <Badge key={system}>{texts.systems[system] ?? system}</Badge>
              ))}
            </span>,
          ],
          [texts.id, <ShortId key="id" id={id} />],
        ]}
      />
      {isAdmin && !invited_until && (
        <p className="text-sm">
          <PageLink to="/audit" search={{ actor: `user:${id}` }}>
            {texts.did}
          </PageLink>
        </p>
      )}
    </>
  );
}
