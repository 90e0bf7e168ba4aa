export const texts = {
  match: "Match",
  customer: "Customer",
  searching: "Searching…",
  stopped: "The search stopped early, so older matches may be missing",
  stoppedAt: (time: string) => `It went back to ${time}. Choose a period or a filter to narrow it.`,
  further: "Search further",
  noneYet: "No matches so far",
  inCalls: "Search prompts and replies",
  readable: "Only stored prompts and replies that your role may read are searched.",
};
