// Bundles the agent, the backend and the page into dist/. tsconfig.json points `devart` at this clone's SDK.
import { build } from "esbuild";

// The alias makes the SDK's source use this folder's copy of `ai`.
const shared = { absWorkingDir: import.meta.dirname, bundle: true, format: "esm", alias: { ai: "ai" } };

await build({ ...shared, entryPoints: ["agent.ts", "server.ts"], outdir: "dist", platform: "node", packages: "external" });
await build({
  ...shared,
  entryPoints: ["page/index.html", "page/main.tsx", "page/style.css"],
  outdir: "dist/page",
  loader: { ".html": "copy" },
  minify: true,
});
