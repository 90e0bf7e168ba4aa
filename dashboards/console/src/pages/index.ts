import type { PageDefinition } from "@/routing/registry";
import { agents } from "./agents";
import { sandboxes } from "./sandboxes";
import { calls } from "./calls";
import { keys } from "./keys";
import { models } from "./models";
import { tools } from "./tools";
import { costs } from "./costs";
import { budgets, rateLimits, services } from "./services";
import { inbox } from "./inbox";
import { overview } from "./overview";
import { tasks } from "./tasks";
import { issues } from "./issues";
import { workflows } from "./workflows";
import { campaigns, runs } from "./runs";
import { schedules } from "./schedules";
import { marketplace } from "./marketplace";
import { knowledge } from "./knowledge";
import { health } from "./health";
import { settings } from "./settings";
import { projects } from "./projects";
import { people } from "./people";
import { audit } from "./audit";
import { webhooks } from "./webhooks";
import { erasure } from "./erasure";
import { grafana } from "./grafana";

/** All pages, as the navigation lists them. The first one is where people begin. */
export const pages: readonly PageDefinition[] = [
  overview,
  health,
  grafana,
  inbox,
  tasks,
  issues,
  workflows,
  runs,
  campaigns,
  schedules,
  marketplace,
  agents,
  sandboxes,
  knowledge,
  models,
  calls,
  tools,
  keys,
  budgets,
  services,
  rateLimits,
  costs,
  settings,
  projects,
  people,
  webhooks,
  erasure,
  audit,
];
