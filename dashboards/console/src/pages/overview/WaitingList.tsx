import { apiQuery, useQuery } from "@/api";
import { PageLink } from "@/app";
import { texts } from "@/texts/overview";
import { Async, Badge, Card, cx, idOf, Mark, Money, News, Skeleton, Time, useSteady } from "@/ui";
import { type InboxItem, itemTitle, matterMark, matterWord, repositoryOf } from "@/ui/waiting";

const MOST_ITEMS = 6;

/** What has waited longest, each a click away from its decision. */
export function WaitingList({ count }: { count: number }) {
  const inbox = useQuery(apiQuery("/api/inbox", { query: { limit: MOST_ITEMS } }));
  return (
    <Card
      flush
      title={texts.longest}
      actions={
        count > 0 && (
          <PageLink to="/inbox" className="rounded text-sm text-accent-ink hover:underline">
            {texts.openInbox}
          </PageLink>
        )
      }
    >
      <Async query={inbox} skeleton={<Loading />}>
        {({ items }) => <Items items={items} />}
      </Async>
    </Card>
  );
}

function Items({ items }: { items: readonly InboxItem[] }) {
  const { rows, news, show, watch } = useSteady(items, idOf);
  if (rows.length === 0) {
    return (
      <p className="flex items-center gap-2 px-4 py-8 text-sm text-muted">
        <Mark state="done" label={texts.nothingWaits} />
      </p>
    );
  }
  return (
    <div ref={watch} className="relative">
      <News count={news} show={show} className="absolute inset-x-0 top-2 z-10" />
      <ul className="flex flex-col pt-1">
        {rows.map(({ row: item, isGone }) => (
          <li key={item.id} aria-hidden={isGone} className={cx("border-t", isGone && "invisible")}>
            <Row item={item} />
          </li>
        ))}
      </ul>
    </div>
  );
}

function Row({ item }: { item: InboxItem }) {
  return (
    <PageLink
      to="/inbox"
      search={{ item: item.id }}
      className="flex h-11 min-w-0 items-center gap-3 px-4 text-sm -outline-offset-2 hover:bg-hover"
    >
      <Mark state={matterMark(item)} title={matterWord(item)} />
      <span className="min-w-0 truncate font-medium">{itemTitle(item)}</span>
      {item.trust === "external" && <Badge tone="amber">{texts.external}</Badge>}
      <span className="shrink-0 text-xs text-muted max-xl:hidden">{repositoryOf(item) ?? matterWord(item)}</span>
      <span className="ml-auto flex shrink-0 items-center gap-3">
        {!!item.cost_usd && <Money usd={item.cost_usd} className="max-xl:hidden" />}
        <Time at={item.since} className="w-16 text-right text-xs text-muted" />
      </span>
    </PageLink>
  );
}

function Loading() {
  return (
    <div className="flex flex-col gap-4 p-4">
      <Skeleton width="70%" />
      <Skeleton width="55%" />
      <Skeleton width="80%" />
    </div>
  );
}
