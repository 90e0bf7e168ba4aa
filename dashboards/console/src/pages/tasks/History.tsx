import { Actor } from "@/app";
import { useList, useLive } from "@/live";
import { texts } from "@/texts/tasks";
import { Button, ErrorState, Json, Mark, Parts, Skeleton, taskMark, taskWord, Time } from "@/ui";

/** Every change of a task's status, oldest first. */
export function History({ taskId }: { taskId: string }) {
  const events = useList("/api/tasks/{id}/events", { path: { id: taskId } });
  // What comes is at the end, below what is read.
  useLive("tasks", ({ id }) => id === taskId && !events.hasMore && events.retry());
  if (events.error) return <ErrorState error={events.error} retry={events.retry} />;
  if (events.isLoading) return <Skeleton height={120} />;
  return (
    <div className="flex flex-col gap-2">
      <div role="list">
        <Parts rows={events.rows} height={37}>
          {(event) => (
            <div
              key={event.id}
              role="listitem"
              className="flex flex-col gap-2 border-b py-2 text-sm"
            >
              <div className="flex flex-wrap items-center gap-x-2">
                <Mark state={taskMark(event.to_status)} label={taskWord(event.to_status)} />
                <span className="text-muted">
                  {texts.by} <Actor who={event.actor} />
                </span>
                <span className="ml-auto text-xs text-muted">
                  <Time at={event.at} />
                </span>
              </div>
              {event.detail !== null && event.detail !== undefined && (
                <Json value={event.detail} open={0} />
              )}
            </div>
          )}
        </Parts>
      </div>
      {events.hasMore && (
        <Button size="sm" isBusy={events.isLoadingMore} onClick={events.loadMore}>
          {texts.moreHistory}
        </Button>
      )}
    </div>
  );
}
