/** Whether a forecast rests on at least a day of history. A few minutes of spending predict nothing. */
export function isReliable({ days_known }: { days_known: number }): boolean {
  return days_known >= 1;
}
