import { defineConfig } from "eslint/config";
import a11y from "eslint-plugin-jsx-a11y";
import hooks from "eslint-plugin-react-hooks";
import ts from "typescript-eslint";

const LAYERS = ["lib", "texts", "api", "live", "routing", "ui", "session", "app"];

export default defineConfig(
  { ignores: ["dist", "node_modules", "src/api/schema.d.ts"] },
  {
    files: ["src/**/*.{ts,tsx}", "vite.config.ts"],
    extends: [...ts.configs.strictTypeChecked, a11y.flatConfigs.recommended],
    plugins: { "react-hooks": hooks },
    languageOptions: {
      parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      "react-hooks/rules-of-hooks": "error",
      "react-hooks/exhaustive-deps": "error",
      "@typescript-eslint/no-confusing-void-expression": ["error", { ignoreArrowShorthand: true }],
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      "@typescript-eslint/no-misused-promises": ["error", { checksVoidReturn: { attributes: false } }],
      // Taken out of an object so that the rest of it is left.
      "@typescript-eslint/no-unused-vars": ["error", {
        argsIgnorePattern: "^_", varsIgnorePattern: "^_", destructuredArrayIgnorePattern: "^_",
      }],
      // Data of any shape is shown as it is; an action without input is one of `void`.
      "@typescript-eslint/no-base-to-string": "off",
      "@typescript-eslint/no-invalid-void-type": "off",
      // Lists that keys move through are reached by the table's own focus.
      "jsx-a11y/no-autofocus": "off",
    },
  },
  ...LAYERS.map((layer, at) => ({
    files: [`src/${layer}/**`],
    rules: {
      "no-restricted-imports": ["error", {
        patterns: [{
          regex: `^@/(${[...LAYERS.slice(at + 1), "pages"].join("|")})(/|$)`,
          message: `A folder imports only from those before it: ${LAYERS.join(", ")}, pages.`,
        }],
      }],
    },
  })),
  {
    // A page is made of the shared parts and of its own; see src/design/README.md.
    files: ["src/pages/*/**"],
    rules: {
      "no-restricted-imports": ["error", {
        patterns: [
          { group: ["@tanstack/react-router", "radix-ui", "@supabase/*", "uplot"],
            message: "Pages are made of @/ui, @/api, @/live and @/app." },
          { group: ["@/pages/*"], message: "What two pages need is in @/ui." },
        ],
      }],
      "no-restricted-globals": ["error", "fetch", "localStorage", "WebSocket"],
    },
  },
  {
    files: ["src/pages/*/**"],
    ignores: ["**/*.test.ts"],
    rules: {
      "no-restricted-properties": ["error", {
        object: "JSON", message: "It rounds numbers: writeJson and isSameJson of @/api do not.",
      }],
    },
  },
);
