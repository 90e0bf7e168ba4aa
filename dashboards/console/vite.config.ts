import { fileURLToPath } from "node:url";
import tailwind from "@tailwindcss/vite";
import react from "@vitejs/plugin-react";
import type { Plugin } from "vite";
import { defineConfig } from "vitest/config";

/** While developing, the API of a running devart answers under the same origin, as in production. */
const api = process.env.API_URL ?? "http://127.0.0.1:8080";
const proxy = {
  "/api": api,
  "/auth": api,
  "/account": api,
  "/config.json": api,
  "/realtime": { target: api, ws: true },
};

/**
 * Files refer to each other by relative paths, so one build works below any path. The page is served at
 * every depth, so its own paths are absolute; the API puts the path of API_PUBLIC_URL before them.
 */
const absolutePage: Plugin = {
  name: "absolute-page",
  transformIndexHtml: { order: "post", handler: (html) => html.replaceAll('="./', '="/') },
};

export default defineConfig({
  base: "./",
  plugins: [react(), tailwind(), absolutePage],
  resolve: { alias: { "@": fileURLToPath(new URL("src", import.meta.url)) } },
  server: { proxy },
  preview: { proxy },
  build: {
    target: "es2022",
    // Nothing is inlined: the Content-Security-Policy lets no data: address load but images.
    assetsInlineLimit: 0,
    chunkSizeWarningLimit: 700,
  },
  test: {
    environment: "jsdom",
    // One process for all: a browser's stand-in for each file costs more than all tests.
    maxWorkers: 1,
    isolate: false,
    // The limit only detects a hang. On a busy machine, a test can exceed the default of 5 seconds.
    testTimeout: 60_000,
    include: ["src/**/*.test.{ts,tsx}"],
    setupFiles: ["src/test/setup.ts"],
  },
});
