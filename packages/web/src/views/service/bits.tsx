// Small components and helpers that the tabs of a service share.
import type { TargetStatus } from '@idunn/client';
import type { ReactNode } from 'react';

export interface TabProps {
  readonly status: TargetStatus;
  /** Changes when a deployment or restart of the service begins or ends. */
  readonly version: string;
}

export const serviceLink = (target: string, query: Readonly<Record<string, string>> = {}): string =>
  `/services/${target}${Object.keys(query).length === 0 ? '' : `?${new URLSearchParams(query).toString()}`}`;

export const Tag = ({ tone = '', children }: { readonly tone?: string; readonly children: ReactNode }) => (
  <span className={`tag ${tone}`}>{children}</span>
);

/** A list of names and their values. It omits entries whose value is `null`, `undefined` or `false`. */
export const Facts = ({ of }: { readonly of: Readonly<Record<string, ReactNode>> }) => (
  <dl className="facts">
    {Object.entries(of).flatMap(([name, value]) =>
      value === null || value === undefined || value === false
        ? []
        : [<dt key={name}>{name}</dt>, <dd key={`${name}:`}>{value}</dd>],
    )}
  </dl>
);

interface TableProps<Row> {
  readonly title: string;
  readonly rows: readonly Row[] | undefined;
  /** Maps each column's heading to the function that renders its cell. */
  readonly columns: Readonly<Record<string, (row: Row) => ReactNode>>;
}

/** A card with a table. Renders nothing without rows. */
export function Table<Row>({ title, rows = [], columns }: TableProps<Row>) {
  if (rows.length === 0) return null;
  const cells = Object.entries(columns);
  return (
    <section className="card scroll listing" aria-label={title} tabIndex={0}>
      <h2>{title}</h2>
      <table>
        <thead>
          <tr>
            {cells.map(([head]) => (
              <th key={head}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>
              {cells.map(([head, cell]) => (
                <td key={head}>{cell(row)}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** Joins the parts with spaces, and skips the empty ones. */
export const words = (...parts: readonly ReactNode[]): ReactNode =>
  parts.filter(Boolean).map((part, index) => <span key={index}>{part} </span>);
