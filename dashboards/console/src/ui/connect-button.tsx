import { useCan, useMe } from "@/api";
import { withBase } from "@/lib/base-path";
import { texts } from "@/texts/connections";
import { Button } from "./button";

interface ConnectButtonProps {
  server: string;
  account: string | null | undefined;
  /** The only user who is asked. */
  user_id?: string | null;
}

/** Leads to a tool server's consent. Only a user who can connect the account sees it. */
export function ConnectButton({ server, account, user_id }: ConnectButtonProps) {
  const [me, can] = [useMe(), useCan()];
  const isOwner = account === "shared" ? can("admin") : account === "user" && (user_id ?? me?.id) === me?.id;
  const open = () => location.assign(withBase(`/connect?server=${encodeURIComponent(server)}`));
  return (
    isOwner && (
      <Button size="sm" aria-label={texts.connectTo(server)} onClick={open}>
        {texts.connect}
      </Button>
    )
  );
}
