const macros: Record<string, string> = {
  "@hourly": "Every hour",
  "@daily": "Every day at 00:00",
  "@midnight": "Every day at 00:00",
  "@weekly": "Every Sunday at 00:00",
  "@monthly": "On day 1 of each month at 00:00",
  "@yearly": "On 1 January at 00:00",
  "@annually": "On 1 January at 00:00",
};

const weekdays = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

/** The usual times in words; null when only the expression itself says it. */
export function cronInWords(cron: string): string | null {
  const text = cron.trim().toLowerCase();
  const fields = text.split(/\s+/);
  const [minute = "", hour = "", day = "", month = "", weekday = ""] = fields;
  if (fields.length !== 5) return macros[text] ?? null;
  if (month !== "*" || isOutside(minute, 0, 59) || isOutside(hour, 0, 23) || isOutside(day, 1, 31)) return null;
  if (day === "*" && weekday === "*") return ofEachDay(minute, hour);
  const at = timeOf(minute, hour);
  if (at === null) return null;
  if (day === "*") {
    const names = namesOf(weekday);
    return names && `Every ${names} at ${at}`;
  }
  return weekday === "*" && isNumber(day) ? `On day ${Number(day)} of each month at ${at}` : null;
}

function ofEachDay(minute: string, hour: string): string | null {
  const at = timeOf(minute, hour);
  if (at !== null) return `Every day at ${at}`;
  if (hour === "*" && minute === "*") return "Every minute";
  const minutes = stepOf(minute);
  if (hour === "*" && minutes) return 60 % minutes === 0 ? `Every ${minutes} minutes` : null;
  if (!isNumber(minute)) return null;
  const past = Number(minute) === 0 ? "" : `, at minute ${Number(minute)}`;
  const hours = stepOf(hour);
  if (hours && 24 % hours === 0) return `Every ${hours} hours${past}`;
  return hour === "*" ? `Every hour${past}` : null;
}

function timeOf(minute: string, hour: string): string | null {
  if (!isNumber(minute) || !isNumber(hour)) return null;
  return `${hour.padStart(2, "0")}:${minute.padStart(2, "0")}`;
}

function stepOf(field: string): number | null {
  const step = /^\*\/(\d+)$/.exec(field)?.[1];
  return step && Number(step) > 1 ? Number(step) : null;
}

function namesOf(field: string): string | null {
  if (field === "1-5" || field === "mon-fri") return "weekday";
  const names = field.split(",").map((part) => {
    if (/^[0-7]$/.test(part)) return weekdays[Number(part) % 7];
    return weekdays.find((name) => name.toLowerCase().slice(0, 3) === part);
  });
  return names.every((name) => name !== undefined) ? names.join(" and ") : null;
}

function isOutside(field: string, least: number, most: number): boolean {
  return isNumber(field) && (Number(field) < least || Number(field) > most);
}

function isNumber(field: string): boolean {
  return /^\d{1,2}$/.test(field);
}
