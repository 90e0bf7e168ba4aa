import { expect, test } from "vitest";
import { cronInWords } from "./cron";

test.each([
  ["0 3 * * *", "Every day at 03:00"],
  ["@daily", "Every day at 00:00"],
  ["30 8 * * mon-fri", "Every weekday at 08:30"],
  ["30 8 * * 1,wed", "Every Monday and Wednesday at 08:30"],
  ["0 9 * * 7", "Every Sunday at 09:00"],
  ["*/15 * * * *", "Every 15 minutes"],
  ["5 * * * *", "Every hour, at minute 5"],
  ["0 */6 * * *", "Every 6 hours"],
  ["0 0 1 * *", "On day 1 of each month at 00:00"],
])("%s is told in words", (cron, words) => {
  expect(cronInWords(cron)).toBe(words);
});

test.each(["*/7 * * * *", "0 0 13 * fri", "0 0 1 1 *", "nonsense", "", "0 8-17 * * *", "0 8 * * 1-3"])(
  "%s speaks for itself",
  (cron) => {
    expect(cronInWords(cron)).toBeNull();
  },
);

test.each(["61 25 * * *", "60 * * * *", "0 24 * * mon", "0 0 32 * *", "0 0 0 * *"])("%s is no time", (cron) => {
  expect(cronInWords(cron)).toBeNull();
});
