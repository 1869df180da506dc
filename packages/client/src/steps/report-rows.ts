// Words the report of a rehearsal, for the command and the page.
import type { RehearsalReport, RehearsedCount, RehearsedPage } from '@idunn/schemas';

export interface ReportRow {
  readonly name: string;
  /** Says where the page or the count belongs. */
  readonly where: string;
  readonly before: string;
  readonly after: string;
  /** `flagged`: a finding is about it. */
  readonly change: 'flagged' | 'changed' | 'same';
}

const CHANGES: readonly ReportRow['change'][] = ['flagged', 'changed', 'same'];

const changeOf = ({ rule, before, after }: RehearsedPage | RehearsedCount): ReportRow['change'] =>
  rule !== undefined ? 'flagged' : before === after ? 'same' : 'changed';

function pageRow(page: RehearsedPage): ReportRow {
  const { path, website, isLoggedIn, before, after } = page;
  const where = [website, isLoggedIn ? 'logged in' : 'without a login'].filter(Boolean).join(', ');
  const [was, is] = [before ?? 'no answer', after ?? 'no answer'];
  return { name: path, where, before: String(was), after: String(is), change: changeOf(page) };
}

function countRow(count: RehearsedCount): ReportRow {
  const { place, name, unit, before, after, isEstimate } = count;
  const text = (value: number | null): string =>
    value === null
      ? 'not there'
      : `${isEstimate ? 'about ' : ''}${value.toLocaleString('en-US')} ${value === 1 ? unit.slice(0, -1) : unit}`;
  return { name, where: place, before: text(before), after: text(after), change: changeOf(count) };
}

const notableFirst = (rows: readonly ReportRow[]): readonly ReportRow[] =>
  rows.toSorted((one, other) => CHANGES.indexOf(one.change) - CHANGES.indexOf(other.change));

/** The report's two tables. Each begins with the rows that have a finding, and then those that changed. */
export const reportRows = ({ pages, counts }: RehearsalReport): Record<'pages' | 'counts', readonly ReportRow[]> => ({
  pages: notableFirst(pages.map(pageRow)),
  counts: notableFirst(counts.map(countRow)),
});
