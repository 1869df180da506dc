import type { StateContract } from '@idunn/config';
import { MARKS, startsWithMark } from '@idunn/kernel/messages';
import type { BackupSize } from '../store/port.ts';
import { type ServerStores, storesFor } from '../store/stores.ts';
import type { Scratch } from './scratch.ts';

/** Whether a backup's warning is one of `obstaclesTo`. */
export const isObstacle = (warning: string): boolean => startsWithMark(warning, 'restoreObstacle');

/** Warnings about what would block restoring this backup today, so that the operator can fix it in time. */
export async function obstaclesTo(
  { scratch, servers }: { readonly scratch: Scratch; readonly servers?: ServerStores },
  { id, state }: { readonly id: string; readonly state: StateContract },
  size: BackupSize,
): Promise<readonly string[]> {
  const found = await Promise.all(storesFor(servers, state).map((one) => one.check(state, scratch.pathOf(id), size)));
  return found.flatMap((why) => (why === null ? [] : [`${MARKS.restoreObstacle} ${why.reason} ${why.remedy}`]));
}
