const seen = new Set<string>();

/** Whether this proposal's diff has been on the screen since the console was loaded. */
export function hasSeenDiff(proposalId: string): boolean {
  return seen.has(proposalId);
}

/** Notes when the element with a proposal's diff comes into view. Returns how to stop watching. */
export function watchDiff(element: Element, proposalId: string): () => void {
  const observer = new IntersectionObserver((entries) => {
    if (entries.some((it) => it.isIntersecting)) seen.add(proposalId);
  });
  observer.observe(element);
  return () => observer.disconnect();
}
