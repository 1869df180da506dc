import type { DomainList, TargetStatus } from '@idunn/client';
import { useAnswer } from '../api.ts';
import { ALL_ADDRESSES, linkTo } from '../views/fleet/cells.ts';

/** A service's URL, as a link if this browser can open it. */
export function Address({ status: { target, url, machine } }: { readonly status: TargetStatus }) {
  // Ask the daemon for the server's address. Behind the relay of `idunn open`, the page's own host is the laptop.
  const isOpen = ALL_ADDRESSES.test(url ?? '');
  const list = useAnswer<DomainList>(isOpen ? `/v1/targets/${target}/domains` : null);
  if (isOpen && list === null) return null;
  const server = list?.ok ? list.value.server?.address : undefined;
  const href = url && linkTo(url, server ?? (machine === undefined ? location.hostname : null));
  if (!href) return url;
  return (
    <a href={href} target="_blank" rel="noreferrer">
      {href}
    </a>
  );
}
