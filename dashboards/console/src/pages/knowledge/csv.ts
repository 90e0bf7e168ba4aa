import Papa from "papaparse";

/** CSV as a Markdown table, so that each passage has the column names. */
export function csvText(text: string): string {
  // Excel's way of naming the delimiter.
  const [named = "", delimiter = detectDelimiter(text)] = /^sep=(.)\r?\n/.exec(text) ?? [];
  const options = { delimiter, skipEmptyLines: "greedy" } as const;
  const { data } = Papa.parse<string[]>(text.slice(named.length), options);
  const rows = data.map((row) => row.map((cell) => cell.replace(/\s+/g, " ").trim()));
  // A title can stand above the header.
  const widths = rows.slice(0, 20).map((row) => row.filter(Boolean).length);
  const headerAt = widths.findIndex((width) => width * 2 > Math.max(...widths));
  const [header = [], ...body] = rows.slice(headerAt);
  if (body.length === 0) return text;
  const above = rows.slice(0, headerAt).map((row) => `${row.join(" ").trim()}\n`);
  return [...above, ...[header, header.map(() => "---"), ...body].map(tableRow)].join("\n");
}

/** The one that gives the most rows the same width. The parser's own guess fails below a title. */
function detectDelimiter(text: string): string {
  const agreement = (delimiter: string) => {
    const { data } = Papa.parse<string[]>(text, { delimiter, preview: 20 });
    const widths = data.map((row) => row.length).filter((width) => width > 1);
    return Math.max(0, ...widths.map((width) => widths.filter((it) => it === width).length));
  };
  return ["\t", ";", ",", "|"].reduce((best, it) => (agreement(it) > agreement(best) ? it : best));
}

function tableRow(cells: string[]): string {
  return `|${cells.map((cell) => cell.replaceAll("|", "\\|")).join("|")}|`;
}
