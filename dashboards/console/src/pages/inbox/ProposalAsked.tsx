import { useState } from "react";
import { EntityLink, Section } from "@/app";
import { texts as inbox } from "@/texts/inbox";
import { texts } from "@/texts/proposals";
import { Async, Callout, FoldButton, Skeleton } from "@/ui";
import { ExactText } from "@/ui/exact-text";
import { IssueFacts, ProposedChange, type useProposal } from "@/ui/proposal";

/** A longer text starts folded, to keep the diff near. */
const SHORT_CHARACTERS = 400;

/** A change to a repository, and the issue that it answers. */
export function ProposalAsked({ query }: { query: ReturnType<typeof useProposal> }) {
  return (
    <>
      <Callout tone="person" title={texts.warning}>
        {texts.warningBody}
      </Callout>
      <Async query={query} skeleton={<Skeleton height={240} />}>
        {(loaded) => {
          const { task_id, issue, opens_pull_request, issue_text, message } = loaded.proposal;
          return (
            <>
              <Section
                title={inbox.task}
                actions={
                  <EntityLink kind="task" id={task_id} className="text-xs text-accent-ink hover:underline">
                    {inbox.openTask}
                  </EntityLink>
                }
              >
                <IssueFacts issue={issue} opensPull={opens_pull_request} />
                {issue_text && <Folded title={texts.issueText} text={issue_text} />}
                {message && message !== issue_text && <Folded title={texts.message} text={message} />}
              </Section>
              <ProposedChange {...loaded} />
            </>
          );
        }}
      </Async>
    </>
  );
}

function Folded({ title, text }: { title: string; text: string }) {
  const [isOpen, setOpen] = useState(text.length <= SHORT_CHARACTERS);
  return (
    <div>
      <FoldButton isOpen={isOpen} setOpen={setOpen} className="min-h-7 w-full gap-1 text-sm">
        {title}
      </FoldButton>
      {isOpen && <ExactText action={text.replaceAll("\r\n", "\n")} />}
    </div>
  );
}
