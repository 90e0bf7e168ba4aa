import { useState } from "react";
import { type Schemas, writeJson } from "@/api";
import { texts } from "@/texts/proposals";
import { type InboxItem, proposalOf } from "@/ui/waiting";

/** The request that has taken the place of the one that is shown. */
export interface Newer {
  id: string;
  proposalId: string | null;
}

/** Another question about the same thing is another version. */
export function versionOf({ id, since, approval }: InboxItem): string {
  return [id, since, approval?.digest].join(" ");
}

/**
 * The version that the user was shown under this id. It stays when it leaves the list or another takes
 * its place, until the id changes or `release` is called.
 */
export function useShown(id: string | null, listed: InboxItem | null | undefined) {
  const [kept, keep] = useState<InboxItem | null>(null);
  const held = kept?.id === id ? kept : null;
  const shown = listed && (!held || versionOf(held) === versionOf(listed)) ? listed : held;
  if (shown !== kept) keep(shown);
  return { shown, isCurrent: shown !== null && shown === listed, release: () => keep(null) };
}

/** A task can have several requests at once, but only one for itself and one for its proposal. */
export function newerOf(items: readonly InboxItem[], shown: InboxItem): Newer | null {
  const subjectOf = (it: InboxItem) => proposalOf(it) ?? (it.approval?.subject === "task" ? it.approval.subject_id : it.id);
  const newer = items.find((it) => it.kind === shown.kind && subjectOf(it) === subjectOf(shown));
  return newer ? { id: newer.id, proposalId: proposalOf(newer) } : null;
}

type Proposal = Schemas["Proposal"];

/** What differs between two versions: a label, and the new text or the paths. */
export function changesBetween(before: Proposal, after: Proposal): [label: string, text: string][] {
  const textsOf = (it: Proposal) =>
    [
      [texts.titleLabel, it.pull_request_title ?? it.title],
      [texts.summary, it.body],
      [texts.reply, it.reply === it.body ? null : it.reply],
      [texts.commitMessage, it.commit_message],
    ] as const;
  const filesOf = (it: Proposal) => new Map(it.files?.map((file) => [file.path, writeJson(file)]));
  const [old, now] = [filesOf(before), filesOf(after)];
  const paths = [
    [texts.filesAdded, [...now.keys()].filter((path) => !old.has(path))],
    [texts.filesChanged, [...now.keys()].filter((path) => old.has(path) && old.get(path) !== now.get(path))],
    [texts.filesDropped, [...old.keys()].filter((path) => !now.has(path))],
  ] as const;
  const edited = textsOf(after).filter(([, text], at) => text !== textsOf(before)[at]?.[1]);
  return [
    ...paths.filter(([, some]) => some.length > 0).map(([label, some]): [string, string] => [label, some.join(", ")]),
    ...edited.map(([label, text]): [string, string] => [label, text || texts.removedText]),
  ];
}
