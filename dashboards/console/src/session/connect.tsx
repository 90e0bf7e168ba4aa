import { useMutation } from "@tanstack/react-query";
import { api, apiQuery, explain, useQuery } from "@/api";
import { withBase } from "@/lib/base-path";
import { useSearch } from "@/routing/url";
import { texts } from "@/texts/connections";
import { Button } from "@/ui/button";
import { Callout } from "@/ui/callout";
import { IdleGuard } from "./idle";
import { Outside } from "./layout";

const leave = () => location.assign(withBase("/tools?tab=servers"));

/** Sends a user to a tool server's consent page, and confirms who they are when they return. */
export default function ConnectPage() {
  const { server = "", user, tool_consent } = useSearch();
  return tool_consent ? <Confirm consent={tool_consent} /> : <Begin server={server} user={user} />;
}

function Begin({ server, user }: { server: string; user: string | undefined }) {
  const account = useQuery(apiQuery("/api/tools")).data?.servers.find(({ name }) => name === server)?.account;
  const begin = useMutation({
    mutationFn: () => api.post("/api/tool-connections/authorize", { body: { server, user_id: user } }),
    onSuccess: ({ url }) => location.assign(url),
  });
  const intro = account === "shared" ? texts.sharedBody : account === "user" && texts.userBody;
  return (
    <Outside title={texts.connectTo(server)} intro={intro}>
      <div className="flex flex-col gap-4">
        {begin.error && <Callout tone="failed" title={explain(begin.error)} />}
        <Button kind="primary" isBusy={begin.isPending} onClick={() => begin.mutate()}>
          {texts.continue}
        </Button>
        <Button kind="quiet" onClick={leave}>
          {texts.cancel}
        </Button>
      </div>
      <IdleGuard />
    </Outside>
  );
}

function Confirm({ consent }: { consent: string }) {
  // A query, because the request is safe to repeat and needs no click.
  const { data, error } = useQuery({
    queryKey: ["tool consent", consent],
    queryFn: () => api.post("/api/tool-connections/confirm", { body: { tool_consent: consent } }),
    staleTime: Infinity,
  });
  const title = data ? texts.done(data.server) : error ? texts.failed : texts.confirming;
  return (
    <Outside title={title} intro={data && texts.doneBody}>
      {error && !data && <Callout tone="failed" title={explain(error)} />}
      {(data ?? error) && <Button onClick={leave}>{texts.toTools}</Button>}
    </Outside>
  );
}
