export { changesOf, removedFrom } from "./changes";
export { api, apiUrl } from "./client";
export { ExactNumber, isObject, isSameJson, numberOf, writeJson } from "@/lib/json";
export { newKey } from "@/lib/key";
export { ApiError, explain } from "./problem";
export { apiQuery, queryClient, refetch } from "./queries";
export { isAtLeast, type Need, type Role, useCan, useIsBudgetHidden, useMe, useProjects } from "./roles";
export type { Answer, Schemas } from "./types";
export { useQueries, useQuery } from "@tanstack/react-query";
