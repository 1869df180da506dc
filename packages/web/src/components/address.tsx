import type { TargetStatus } from '@idunn/client';
import { linkTo } from '../views/fleet/cells.ts';

/** A service's URL, as a link if this browser can open it. */
export function Address({ status: { url, machine } }: { readonly status: TargetStatus }) {
  const href = url && linkTo(url, machine === undefined ? location.hostname : null);
  if (!href) return url;
  return (
    <a href={href} target="_blank" rel="noreferrer">
      {href}
    </a>
  );
}
