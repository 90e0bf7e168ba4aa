import { useCan, useMe, useProjects } from "@/api";
import type { ServiceStatus } from "./types";

/** Whether to present a service as shared. Users who know of no project but `default` are not told. */
export function useIsShared(service: ServiceStatus): { isShared: boolean; canShare: boolean } {
  const hasProjects = useProjects().some(({ name }) => name !== "default");
  const isAdmin = useCan()("installation");
  const isOfDefault = useMe()?.project === "default" || service.shared;
  return { isShared: hasProjects && service.shared, canShare: hasProjects && isAdmin && isOfDefault };
}
