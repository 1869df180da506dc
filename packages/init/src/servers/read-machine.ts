import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type NamedServer, SERVERS } from '@idunn/kernel';
import { type Answer, declined } from '@idunn/schemas/answer';

type Known = Readonly<{ target: string; admitted: unknown; down?: { revision: string | null } }>;

/** Whether a server has never run. The disk is checked too, because a removed server has files but no record. */
export const isUnusedServer =
  (targets: readonly Known[]) =>
  (server: string, root: string): boolean =>
    !targets.some(({ target, admitted, down }) => target === server && (admitted ?? down?.revision)) &&
    !existsSync(join(root, 'server/data'));

/**
 * Refuses a server that must come from a system package, if that is missing here or a version was asked for. Another
 * machine is not checked, because it gets the package together with the server's grants.
 */
export function whyNotInstalled({ kind, version }: NamedServer, isHere = true): Answer<never> | null {
  const { title, packaged } = SERVERS[kind];
  if (packaged === null) return null;
  const ways = [
    ...(version ? ['Leave the version out.'] : []),
    ...(!isHere || existsSync(packaged.path) ? [] : [packaged.remedy]),
  ];
  const reason = `${title} comes from the machine’s package, in its version, as ${packaged.path}`;
  return ways.length === 0 ? null : declined('host-program-missing', reason, ways.join(' '));
}
