import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint";

export default defineConfig(
  { ignores: ["**/dist", "src/schema.ts"] },
  js.configs.recommended,
  {
    files: ["**/*.ts"],
    extends: ts.configs.strictTypeChecked,
    languageOptions: {
      parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
    },
  },
  {
    files: ["**/*.mjs"],
    languageOptions: {
      globals: Object.fromEntries(Object.getOwnPropertyNames(globalThis).map((it) => [it, false])),
    },
  },
  {
    files: ["src/**"],
    ignores: ["src/chat-transport.ts", "src/ui-messages.ts"],
    rules: {
      "no-restricted-imports": ["error", {
        patterns: [{
          regex: "^[^.]",
          allowTypeImports: true,
          message: "The SDK needs only fetch and other web APIs.",
        }],
      }],
    },
  },
);
