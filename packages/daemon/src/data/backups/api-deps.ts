import type { ApiParts } from '../../access/api/deps.ts';
import type { DaemonContext } from '../../core/context.ts';
import { BackupKeeper } from './manager.ts';

/** What the routes need that call a host's backups themselves. */
export function depsOf({ drafting }: Pick<ApiParts, 'drafting'>): { context: DaemonContext; keeper: BackupKeeper } {
  if (drafting === undefined) throw new TypeError('this API has no hosts');
  return { context: drafting.context, keeper: new BackupKeeper(drafting.context, drafting.drivers) };
}
