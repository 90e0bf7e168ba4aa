// Writes the part of GitHub's description of its API that is about what the bridge asks for: Prism
// takes 20 s of a processor to read all of it. What is not in here is refused, so that a new request of
// the bridge fails its tests until its path is named.
import { readFileSync, writeFileSync } from "node:fs";

const ASKED =
  /^\/(app|app\/hook\/(config|deliveries)|installation\/repositories|user(?=$)|user\/repos|repos\/\{owner\}\/\{repo\}($|\/(actions\/(jobs|runs(?=$))|check-runs|collaborators|commits|compare|git|installation|issues|pulls|rules|rulesets|statuses)))(\/|$)/;

const [, , from, to] = process.argv;
const { components, paths, "x-webhooks": _webhooks, ...rest } = JSON.parse(readFileSync(from, "utf8"));
const described = { ...rest, paths: {}, components: {} };

/** Takes along what a part of the description refers to. */
function takeReferences(part) {
  if (part === null || typeof part !== "object") return;
  for (const [name, value] of Object.entries(part)) {
    if (name === "$ref" && typeof value === "string") take(value);
    else takeReferences(value);
  }
}

function take(reference) {
  const [, , kind, name] = reference.split("/");
  const taken = (described.components[kind] ??= {});
  if (name in taken) return;
  taken[name] = components[kind][name];
  takeReferences(taken[name]);
}

for (const [path, operations] of Object.entries(paths)) {
  if (!ASKED.test(path)) continue;
  described.paths[path] = operations;
  takeReferences(operations);
}
// Prism limits int64 to the safe integers of JavaScript, which the ids of deliveries exceed.
const { schemas, parameters } = described.components;
delete schemas["hook-delivery"].properties.id.format;
delete schemas["hook-delivery-item"].properties.id.format;
delete parameters["delivery-id"].schema.format;
// The schema requires an account to be both a user and an enterprise. GitHub sends one or the other.
const { account } = schemas.installation.properties;
account.anyOf = account.allOf;
delete account.allOf;
writeFileSync(to, JSON.stringify(described));
