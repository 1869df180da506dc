// Edits one table in the text of fleet.toml. The rest of the file stays as the user wrote it.

/** The keys that `init` and `join` manage. `null` removes a key. */
export type SectionValues = Readonly<Record<string, string | readonly string[] | null>>;

const HEADER = /^\s*\[/;
const REGION_OR_BELOW = /^\s*\[+\s*region\s*[.\]]/;

/** Splits into lines, keeping each line's ending. */
const linesOf = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+$/g) ?? [];

/** Sets keys of a table, and adds the table if it is missing. A line that already has the value is unchanged. */
export function withSection(text: string, values: SectionValues, table = 'region'): string {
  const header = new RegExp(String.raw`^\s*\[\s*${table}\s*\]`);
  const end = text.includes('\r\n') ? '\r\n' : '\n';
  const lines = linesOf(text.endsWith('\n') ? text : text + end);
  if (!lines.some((line) => header.test(line))) lines.push(end, `[${table}]${end}`);
  const head = lines.findIndex((line) => header.test(line));
  let after = head;
  for (const [key, value] of Object.entries(values)) {
    const pattern = new RegExp(String.raw`^\s*${key}\s*=\s*(?:"([^"]*)"|'([^']*)')?`);
    const next = lines.findIndex((line, index) => index > head && HEADER.test(line));
    const at = lines.findIndex((line, index) => index > head && (next === -1 || index < next) && pattern.test(line));
    const wanted = `${key} = ${JSON.stringify(value)}`;
    if (value === null) {
      if (at !== -1) lines.splice(at, 1);
      if (at !== -1 && at <= after) after -= 1;
    } else if (at === -1) {
      after += 1;
      lines.splice(after, 0, wanted + end);
    } else if (typeof value !== 'string') {
      const last = lines.findIndex((line, index) => index >= at && /^[^#]*\]/.test(line));
      lines.splice(at, last - at + 1, wanted + end);
      after = at;
    } else {
      const [, basic, literal] = pattern.exec(lines[at] ?? '') ?? [];
      if ((basic ?? literal) !== value) lines[at] = (lines[at] ?? '').replace(pattern, () => wanted);
      after = at;
    }
  }
  return lines.join('');
}

/** Removes `[region]` and its subtables. Comments directly above the next table belong to that table, and are kept. */
export function withoutSection(text: string): string {
  const kept: string[] = [];
  let trailing: string[] | null = null;
  for (const line of linesOf(text)) {
    if (REGION_OR_BELOW.test(line)) trailing = [];
    else if (trailing === null) kept.push(line);
    else if (HEADER.test(line)) {
      const first = trailing.findIndex((one) => one.trim() !== '');
      kept.push(...(first === -1 ? [] : trailing.slice(first)), line);
      trailing = null;
    } else trailing = /^\s*(?:#|$)/.test(line) ? [...trailing, line] : [];
  }
  return (trailing === null ? kept : kept.slice(0, kept.findLastIndex((line) => line.trim() !== '') + 1)).join('');
}
