import { useInfiniteQuery } from "@tanstack/react-query";
import { useEffect, useState } from "react";
import type { Schemas } from "@/api";
import { formatExactTime } from "@/lib/format";
import { fixedList } from "@/live/list";
import { texts } from "@/texts/search";
import { Button } from "./button";
import { Callout } from "./callout";
import { withCustomer } from "./customer-link";
import { type Column, DataTable, type DataTableProps } from "./data-table";
import { Highlight } from "./highlight";
import { EmptyState, ErrorState } from "./states";

/** How often a search continues by itself after the API stopped it early. */
const STOPS = 3;

interface Page<T> {
  items: T[];
  next_cursor?: string | null;
  search?: Schemas["SearchReport"] | null;
}

interface SearchResultsProps<T extends { id: string }> extends Omit<DataTableProps<T>, "list" | "empty"> {
  resource: string;
  query: { text?: string };
  load: (cursor: string | undefined, signal: AbortSignal) => Promise<Page<T>>;
  /** Matches that an index found, which the scan may not have reached. */
  indexed?: readonly T[];
}

/** The matches of a text search. A search is a scan, so it is not repeated to look for new rows. */
export function SearchResults<T extends { id: string; customer?: string | null }>(props: SearchResultsProps<T>) {
  const { resource, query, load, indexed = [], columns, ...table } = props;
  const [allowedStops, setAllowedStops] = useState(STOPS);
  const search = useInfiniteQuery({
    queryKey: [resource, "search", query],
    queryFn: ({ pageParam, signal }) => load(pageParam, signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (last) => last.next_cursor,
    refetchOnWindowFocus: false,
    meta: { isPaged: true },
  });
  const { fetchNextPage, isFetching, error } = search;
  const pages = search.data?.pages ?? [];
  const stoppedAt = pages.at(-1)?.search?.stopped_early ? pages.at(-1)?.next_cursor : null;
  const stops = pages.filter((page) => page.search?.stopped_early).length;
  const continues = !!stoppedAt && stops < allowedStops && !error;
  useEffect(() => {
    if (continues && !isFetching) void fetchNextPage();
  }, [continues, isFetching, fetchNextPage, stops]);

  const found = new Map([...pages.flatMap((page) => page.items), ...indexed].map((row) => [row.id, row]));
  const rows = [...found.values()].sort((one, other) => (one.id < other.id ? 1 : -1));
  const excerpts = new Map(pages.flatMap((page) => Object.entries(page.search?.excerpts ?? {})));
  const match: Column<T> = {
    id: "match",
    header: texts.match,
    width: "minmax(180px, 3fr)",
    cell: ({ id }) => <Excerpt text={excerpts.get(id) ?? ""} phrase={query.text?.trim() ?? ""} />,
  };
  if (error && pages.length === 0) return <ErrorState error={error} retry={() => void search.refetch()} />;
  return (
    <>
      {stoppedAt && (
        <Callout
          tone={continues ? "info" : "person"}
          title={continues ? texts.searching : texts.stopped}
          action={
            <Button
              size="sm"
              isBusy={continues || isFetching}
              onClick={() => (error ? void fetchNextPage() : setAllowedStops(stops + STOPS))}
            >
              {texts.further}
            </Button>
          }
        >
          {texts.stoppedAt(formatExactTime(timeOf(stoppedAt)))} {error?.message}
        </Callout>
      )}
      <DataTable
        {...table}
        columns={withCustomer([...columns.slice(0, 1), match, ...columns.slice(1)], rows)}
        empty={<EmptyState title={texts.noneYet} />}
        list={{
          ...fixedList(rows, !stoppedAt),
          isLoading: search.isPending || continues,
          hasMore: search.hasNextPage && !stoppedAt,
          isLoadingMore: isFetching,
          isStuck: search.isFetchNextPageError && !stoppedAt,
          loadMore: () => void fetchNextPage(),
        }}
      />
    </>
  );
}

/** The milliseconds that a version 7 UUID begins with. */
const timeOf = (id: string) => parseInt(id.replace("-", "").slice(0, 12), 16);

function Excerpt({ text, phrase }: { text: string; phrase: string }) {
  return (
    <span title={text} className="truncate text-muted">
      <Highlight text={text} phrase={phrase} />
    </span>
  );
}
