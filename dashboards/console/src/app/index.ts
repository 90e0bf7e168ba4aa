export { AssignButton } from "./assign";
export { type Command, useCommands } from "./commands";
export { Embedded } from "./embedded";
export {
  choice,
  entity,
  FilterBar,
  type Filters,
  flag,
  period,
  search,
  useFilters,
  value,
} from "./filters";
export { isSendKey, useKeys } from "@/lib/keys";
export { EntityLink, PageLink } from "@/routing/links";
export { Account, Actor } from "@/routing/actor";
export { EntityName, findNamed, useNames } from "@/routing/names";
export { useOpen } from "@/routing/open";
export { useOverview } from "./overview";
export { Details, Page, Section, usePlace } from "./page";
export { config } from "@/lib/config";
export { definePage, type DetailsProps } from "@/routing/registry";
export { useStops } from "./stop";
export { useTheme } from "@/lib/theme";
export { usePath, useSearch, useSetSearch } from "@/routing/url";
