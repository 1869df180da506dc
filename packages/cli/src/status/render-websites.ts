import type { TargetStatus } from '@idunn/client';
import { websiteProtection } from '@idunn/client/words';
import { table } from '../render/table.ts';

/** The cells for each address of a service that serves several websites: its URL, container and protection. */
export function websiteRows(
  { project, url }: TargetStatus,
  reachable = (address: string): string => address,
): string[][] {
  const websites = project?.websites ?? [];
  if (url === undefined || websites.length < 2) return [];
  return websites.flatMap((website) =>
    website.urls.map((address) => [reachable(address), website.name, `to ${website.to}`, websiteProtection(website)]),
  );
}

export const websiteLines = (...[target, reachable]: Parameters<typeof websiteRows>): string[] =>
  table(websiteRows(target, reachable)).map((row) => row.trimEnd());
