// Bundles the backend and the page into dist/. tsconfig.json points `devart` at this clone's SDK.
import { build } from "esbuild";

const shared = { absWorkingDir: import.meta.dirname, bundle: true, format: "esm" };

await build({ ...shared, entryPoints: ["server.ts"], outdir: "dist", platform: "node" });
await build({
  ...shared,
  entryPoints: ["page/index.html", "page/main.tsx", "page/style.css"],
  outdir: "dist/page",
  loader: { ".html": "copy" },
  minify: true,
  // Makes the SDK's source use this folder's copy.
  alias: { ai: "ai" },
});
