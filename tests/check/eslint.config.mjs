// Lints all JavaScript in the repository, with the TypeScript SDK's copy of ESLint.
import { createRequire } from "node:module";

const js = createRequire(new URL("../../agents/sdk-ts/", import.meta.url))("@eslint/js");

const readonly = (names) => Object.fromEntries(names.map((name) => [name, "readonly"]));
const BROWSER = [
  "addEventListener", "document", "getComputedStyle", "history", "innerHeight", "innerWidth",
  "localStorage", "location", "matchMedia", "MutationObserver", "OffscreenCanvas",
  "requestAnimationFrame", "sessionStorage", "window",
];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: readonly(Object.getOwnPropertyNames(globalThis)) },
    rules: { "no-unused-vars": ["error", { argsIgnorePattern: "^_", ignoreRestSiblings: true }] },
  },
  {
    // Parts of these run in a page.
    files: ["dashboards/console/public/**", "tests/console/**", "tests/supabase/js/**"],
    languageOptions: { globals: readonly(BROWSER) },
  },
];
