import type { ReactNode } from 'react';

/** Stands in for an empty list. `children` say what the list is for, and how to fill it. */
export const Empty = ({ title, children }: { readonly title: string; readonly children?: ReactNode }) => (
  <div className="empty">
    <strong>{title}</strong>
    {children}
  </div>
);
