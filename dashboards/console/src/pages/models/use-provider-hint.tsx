import type { ReactNode } from "react";
import { apiQuery, useQuery } from "@/api";
import { texts } from "@/texts/models";

/** Lists the gateway's providers, and warns if the typed one is not among them. */
export function useProviderHint(typed: string): ReactNode {
  const gateway = useQuery(apiQuery("/api/gateway")).data;
  if (!gateway?.online) return texts.providerHint;
  const names = gateway.providers.map(({ name }) => name);
  const name = typed.trim().toLowerCase().replaceAll("-", "_");
  return (
    <>
      {name !== "" && !names.includes(name) && <span className="block text-person">{texts.unknownProvider(name)}</span>}
      {texts.providersHint(names)}
    </>
  );
}
