import { texts } from "@/texts/projects";

export const roles = (["viewer", "supervisor", "admin"] as const).map((value) => ({ value, label: texts.roles[value] }));

export const periods = (["day", "week", "month", "none"] as const).map((value) => ({
  value,
  label: texts.periods[value],
}));

export function checkEmail({ email }: { email: string }): { email: string | undefined } {
  return { email: /^\S+@\S+$/.test(email.trim()) ? undefined : texts.emailWrong };
}
