import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Context } from '../context.ts';
import { printable } from '../render/print.ts';

/**
 * Returns the reasons why a changed freeze may not yet be in effect on every machine of the region. For a fleet outside
 * a region, it returns none without calling the daemon.
 */
export async function whyUnconfirmed({ located, client }: Context, service: string | null): Promise<readonly string[]> {
  const fleet = await readFile(join(located.directory, 'fleet.toml'), 'utf8').catch(() => '');
  if (!/^\s*\[region\]/m.test(fleet)) return [];
  const answer = await client.askRegion({ action: 'confirm-freeze', service });
  return answer.ok ? answer.value.unconfirmed : [answer.refusal.reason];
}

export const unconfirmedNote = (why: string): string => `! This may not hold on every machine yet. ${printable(why)}`;
