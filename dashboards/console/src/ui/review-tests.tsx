import type { Schemas } from "@/api/types";
import { withoutColors } from "@/lib/colors";
import { spelledOut } from "@/lib/hidden";
import { texts } from "@/texts/proposals";
import { ExactText } from "./exact-text";

/** The counts of a verification, and the tests that failed or no longer run. */
export function Tests({ summary, failed_tests, failed_old_tests, missing_tests }: Schemas["Verification"]) {
  const onBase = [...failed_tests, ...failed_old_tests].filter((it) => !it.is_new);
  return (
    <>
      {summary && <p>{summary}</p>}
      <NewFailures title={texts.newFailures} tests={failed_tests} />
      <NewFailures title={texts.failedOldTests} tests={failed_old_tests} />
      <Names title={texts.missingTests} names={missing_tests} />
      <Names title={texts.oldFailures} names={onBase.map((it) => it.name)} />
    </>
  );
}

function NewFailures({ title, tests }: { title: string; tests: Schemas["FailedTest"][] }) {
  const broken = tests.filter((it) => it.is_new);
  if (broken.length === 0) return null;
  return (
    <section aria-label={title} className="flex flex-col gap-1">
      <p className="font-medium text-failed">{title}</p>
      <ul className="flex flex-col gap-2">
        {broken.map(({ name, message }, at) => (
          <li key={at} className="flex flex-col gap-1">
            <code className="font-mono text-xs wrap-anywhere">{spelledOut(name)}</code>
            {message && <ExactText action={withoutColors(message).replace(/\r\n?/g, "\n")} />}
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Names({ title, names }: { title: string; names: readonly string[] }) {
  if (names.length === 0) return null;
  return (
    <section aria-label={title} className="flex flex-col gap-1">
      <p className="font-medium">{title}</p>
      <ul className="font-mono text-xs wrap-anywhere">
        {names.map((name, at) => (
          <li key={at}>{spelledOut(name)}</li>
        ))}
      </ul>
    </section>
  );
}
