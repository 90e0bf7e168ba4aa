// Writes src/schema.ts: the schemas of the OpenAPI document that the source names as `Api["Name"]`.
//   devart-api openapi > openapi.json
//   npm run api-types -- openapi.json
//   npm run api-types -- --check openapi.json    fails if the committed types are not current
import { readdir, readFile, writeFile } from "node:fs/promises";
import openapiTS, { astToString } from "openapi-typescript";

const source = new URL("../src/", import.meta.url);
const target = new URL("schema.ts", source);
const file = process.argv.slice(2).find((argument) => !argument.startsWith("--"));
if (!file) fail("usage: npm run api-types -- [--check] openapi.json");
const document = JSON.parse(await readFile(file, "utf8"));

const schemas = {};
for (const name of await readdir(source, { recursive: true })) {
  if (!name.endsWith(".ts") || name === "schema.ts") continue;
  include(await readFile(new URL(name, source), "utf8"), /\bApi\["(\w+)"\]/g);
}
const tree = await openapiTS(
  { openapi: document.openapi, info: document.info, components: { schemas } },
  { alphabetize: true, defaultNonNullable: false, emptyObjectsUnknown: true },
);
const types = `// Generated from the OpenAPI document by \`npm run api-types\`. Do not edit.
export type Api = components["schemas"];
${astToString(tree)}`;

if (!process.argv.includes("--check")) {
  await writeFile(target, types);
} else if ((await readFile(target, "utf8")) !== types) {
  fail(`agents/sdk-ts/src/schema.ts is out of date. In agents/sdk-ts, run:
  devart-api openapi > /tmp/openapi.json && npm run api-types -- /tmp/openapi.json`);
}

/** Adds the schemas that a text names, and the schemas that those refer to. */
function include(text, pattern) {
  for (const [, name] of text.matchAll(pattern)) {
    if (name in schemas) continue;
    schemas[name] = document.components.schemas[name] ?? fail(`the API has no schema ${name}`);
    include(JSON.stringify(schemas[name]), /"#\/components\/schemas\/(\w+)"/g);
  }
}

function fail(message) {
  console.error(message);
  process.exit(1);
}
