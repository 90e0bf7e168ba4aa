import { apiQuery, useQuery } from "@/api";
import { texts } from "@/texts/people";
import { Card } from "@/ui";
import { ChatLink } from "./ChatLink";

/** One's own account, and its links to Telegram and Slack. */
export function You() {
  const { data: me, refetch } = useQuery(apiQuery("/api/me"));
  const slack = useQuery(apiQuery("/api/slack"));
  return (
    <Card className="shrink-0">
      <div className="flex flex-wrap items-center gap-x-8 gap-y-3 text-sm">
        <div className="min-w-0">
          <p className="text-xs text-muted">{texts.you}</p>
          <p className="truncate font-medium">{me?.email ?? "–"}</p>
        </div>
        <div className="sm:mr-auto">
          <p className="text-xs text-muted">{texts.role}</p>
          <p>{texts.roles[me?.role ?? ""] ?? texts.noRole}</p>
        </div>
        <ChatLink chat="telegram" isLinked={me?.has_telegram_link ?? false} refresh={refetch} />
        {slack.data && (slack.data.is_enabled || slack.data.is_linked) && (
          <ChatLink chat="slack" isLinked={slack.data.is_linked} refresh={slack.refetch} />
        )}
      </div>
    </Card>
  );
}
