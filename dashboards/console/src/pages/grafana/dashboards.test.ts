import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { frameUrl, operations, tasks } from "./dashboards";

test.each([tasks, operations])("$name has the uid of its file", (dashboard) => {
  // Beside the console, in the repository.
  const { uid } = JSON.parse(readFileSync(`../grafana/${dashboard.name}.json`, "utf8")) as { uid: string };
  expect(dashboard.uid).toBe(uid);
});

test("a dashboard is shown by itself, for the period and in the theme", () => {
  expect(frameUrl("http://grafana:3000", tasks, "6h", "dark")).toBe(
    "http://grafana:3000/d/devart-tasks/tasks?from=now-6h&to=now&orgId=1&refresh=30s&theme=dark&kiosk&_dash.hideTimePicker",
  );
});
