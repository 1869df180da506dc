import './table.css';
import type { ReactNode } from 'react';

/** The cell with the class `wide` takes the spare width. On a phone a row wraps, and `data-label` names a cell. */
export const Table = ({ head, children }: { readonly head: readonly string[]; readonly children: ReactNode }) => (
  <div className="card data-table">
    <table>
      <thead>
        <tr>
          {head.map((name) => (
            <th key={name}>{name}</th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  </div>
);
