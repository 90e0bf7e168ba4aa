import { useLocation } from "@tanstack/react-router";
import { ArrowLeft, Maximize2, X } from "lucide-react";
import { createContext, type ReactNode, use } from "react";
import { ApiError } from "@/api/problem";
import { cx } from "@/lib/cx";
import { useTitle } from "@/lib/title";
import { useOpen } from "@/routing/open";
import { aboutPage } from "@/routing/registry";
import { texts } from "@/texts/app";
import { Button, IconButton } from "@/ui/button";
import { ErrorState, EmptyState, Skeleton } from "@/ui/states";

interface PageProps {
  title: string;
  actions?: ReactNode;
  /** For reading and forms. */
  narrow?: boolean;
  /** The content needs the whole height, so the title is only read aloud and a phone has no bottom bar. */
  bare?: boolean;
  children: ReactNode;
}

/** Head and body of a page. Its parts stand below each other; a `DataTable` takes what is left. */
export function Page({ title, actions, narrow = false, bare = false, children }: PageProps) {
  useTitle(title);
  const about = useLocation({ select: ({ pathname }) => aboutPage(pathname) });
  return (
    <div data-bare={bare || undefined} className={cx("page-body flex h-full flex-col gap-3", !bare && "pt-4", narrow && "max-w-4xl")}>
      <header className={bare ? "sr-only" : "flex min-h-8 shrink-0 flex-wrap items-center justify-between gap-x-4 gap-y-2"}>
        <div className="flex min-w-0 items-baseline gap-3">
          <h1 className="text-xl font-medium">{title}</h1>
          {about && <p className="truncate text-sm text-muted max-lg:hidden">{about}</p>}
        </div>
        {actions && <div className="flex flex-wrap items-center gap-2">{actions}</div>}
      </header>
      {children}
    </div>
  );
}

/** Where details are drawn. */
export type Place = "drawer" | "page";
export const PlaceContext = createContext<Place>("page");
export const usePlace = () => use(PlaceContext);

interface DetailsProps<T> {
  query: { data: T | undefined; error: unknown; isError: boolean; refetch: () => unknown };
  title: (data: T) => string;
  /** Before the title: a `Mark`. */
  mark?: (data: T) => ReactNode;
  /** Below it. */
  subtitle?: (data: T) => ReactNode;
  actions?: (data: T) => ReactNode;
  /** On its page it takes all the room, for a `DataTable`. */
  fills?: boolean;
  children: (data: T) => ReactNode;
}

/** One thing, in the drawer and on its own page. */
export function Details<T>({ query, fills = false, ...parts }: DetailsProps<T>) {
  const place = usePlace();
  const isGone = query.error instanceof ApiError && query.error.status === 404;
  // The query keeps its last data after the thing is deleted.
  const data = isGone ? undefined : query.data;
  useTitle(place === "page" && data !== undefined ? parts.title(data) : undefined);
  return (
    <div className={cx("flex flex-col", place === "page" && "pt-2 [--ground:var(--canvas)]", place === "page" && (fills ? "min-h-full" : "mx-auto w-full max-w-5xl"))}>
      <header
        ref={shareHeight}
        className={cx(
          "sticky top-0 z-10 flex flex-col gap-2 border-b px-5 py-3",
          place === "drawer" ? "bg-surface" : "bg-canvas",
          fills && "max-md:static",
        )}
      >
        <div className="flex items-start gap-2">
          {place === "page" && (
            <IconButton icon={ArrowLeft} size="sm" label={texts.back} onClick={() => history.back()} />
          )}
          <div className="min-w-0 grow">
            {data === undefined ? (
              !isGone && <Skeleton width="50%" height={28} />
            ) : (
              <>
                <h1 className="flex items-start gap-2 text-xl font-medium">
                  {parts.mark && <span className="flex h-7 shrink-0 items-center">{parts.mark(data)}</span>}
                  <span className="line-clamp-3 min-w-0 break-words">{parts.title(data)}</span>
                </h1>
                {parts.subtitle && (
                  <div className="mt-1 flex flex-wrap items-center gap-x-3 gap-y-1 text-sm text-muted">
                    {parts.subtitle(data)}
                  </div>
                )}
              </>
            )}
          </div>
          {place === "drawer" && <DrawerButtons />}
        </div>
        {data !== undefined && parts.actions && (
          <div className="flex flex-wrap items-center gap-2 empty:hidden">{parts.actions(data)}</div>
        )}
      </header>
      <div className={cx("flex flex-col px-5 pt-4", fills ? "grow gap-3" : "gap-5 pb-4")}>
        {data !== undefined ? (
          parts.children(data)
        ) : isGone ? (
          <EmptyState title={texts.gone}>{texts.goneBody}</EmptyState>
        ) : query.isError ? (
          <ErrorState error={query.error} retry={() => void query.refetch()} />
        ) : (
          <div role="status" className="flex flex-col gap-3">
            {[60, 90, 75, 40].map((width) => (
              <Skeleton key={width} width={`${width}%`} />
            ))}
          </div>
        )}
      </div>
    </div>
  );
}

/** Sets `--header`, so that content can stick below the header. */
function shareHeight(header: HTMLElement) {
  const observer = new ResizeObserver(() => header.parentElement?.style.setProperty("--header", `${header.offsetHeight}px`));
  observer.observe(header);
  return () => observer.disconnect();
}

function DrawerButtons() {
  const { current, openPage, close } = useOpen();
  return (
    <div className="flex shrink-0">
      {current && (
        <IconButton
          icon={Maximize2}
          size="sm"
          label={texts.openPage}
          keys="enter"
          onClick={() => openPage(current.kind, current.id)}
        />
      )}
      <IconButton icon={X} size="sm" label={texts.close} keys="escape" onClick={close} />
    </div>
  );
}

interface SectionProps {
  title: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

/** A part of details, with a heading. */
export function Section({ title, actions, children }: SectionProps) {
  return (
    <section className="flex min-w-0 flex-col gap-2">
      <header className="flex min-h-7 items-center justify-between gap-2">
        <h2 className="text-sm font-medium">{title}</h2>
        {actions}
      </header>
      {children}
    </section>
  );
}

export function Missing() {
  useTitle(texts.missing);
  return (
    <EmptyState
      title={texts.missing}
      action={<Button onClick={() => history.back()}>{texts.back}</Button>}
    >
      {texts.missingBody}
    </EmptyState>
  );
}
