import { listIn } from "@/ui/assign";

/** A revision while it is written. The names are the API's, so that an error finds its field. */
export const noRevision = {
  prompt: "",
  note: "",
  script: "",
  goal: "",
  only_if: "",
  environment: "",
  pr_title: "",
  pr_body: "",
  labels: "",
  reviewers: "",
  max_open: null as number | null,
};

/** Empty fields are left out, and so stay as they are. */
export function revisionOf({ labels, reviewers, max_open, ...rest }: typeof noRevision) {
  const given: Partial<typeof rest> = Object.fromEntries(Object.entries(rest).filter(([, text]) => text.trim() !== ""));
  return {
    ...given,
    ...(labels.trim() && { labels: listIn(labels) }),
    ...(reviewers.trim() && { reviewers: listIn(reviewers) }),
    ...(max_open !== null && { max_open }),
  };
}
