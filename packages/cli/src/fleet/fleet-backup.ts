import { join, resolve } from 'node:path';
import { type Answer, answered, checkFleetTrusted, locateFleet } from '@idunn/client';
import { maintain, makeOwnDirectory } from '@idunn/install/system';
import type { BackupOptions } from '../backups/backup.ts';
import { type CommonOptions, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { printJson, printLines } from '../render/print.ts';
import { styleOf } from '../render/style.ts';
import { renderFleetBackup, renderFleetRestore } from './render-backup.ts';

/** `idunn backup --fleet`: works with or without a daemon. A running daemon records the backup in the history. */
export async function backUpFleet(environment: Environment, options: BackupOptions): Promise<number> {
  const opened = await openContext(environment, options);
  const { to, verify, reason, json = false } = options;
  // Verifying works without a fleet, because the backup may be kept on a machine that has none.
  if (verify !== undefined && !opened.ok && opened.refusal.code === 'fleet-not-found') {
    return verifyFile(environment, environment.home, verify, json);
  }
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const { located, client, style } = opened.value;
  if (verify !== undefined) return verifyFile(environment, located.directory, verify, json);
  const place = to === undefined ? null : `${resolve(environment.directory, to)}${to.endsWith('/') ? '/' : ''}`;
  const backup = await maintain(located.directory, 'backup', { to: place, reason: reason ?? null });
  if (backup.ok) {
    const { file, bytes, digest } = backup.value;
    await client.recordMaintenance({
      kind: 'backup.taken',
      file,
      bytes,
      digest,
      ...(reason === undefined ? {} : { reason }),
    });
  }
  return show(opened.value, Promise.resolve(backup), (value) => renderFleetBackup('backed up', value, style));
}

/** Temporarily unpacks the file in `directory`. */
async function verifyFile(environment: Environment, directory: string, file: string, json: boolean): Promise<number> {
  const verified = await maintain(directory, 'verify', { file: resolve(environment.directory, file) });
  if (!verified.ok) return refuse(environment, json, verified.refusal);
  if (json) printJson(environment, verified.value);
  else printLines(environment.out, renderFleetBackup('intact', verified.value, styleOf(environment, environment.out)));
  return EXIT.done;
}

export interface RestoreFleetOptions extends CommonOptions {
  readonly from: string;
  readonly confirm?: string;
  readonly reason?: string;
}

const END_FIRST = 'End the daemon first: idunn fleet down if it has nothing to keep, else SIGTERM or systemctl stop.';

/** `idunn restore --fleet --from FILE`: needs no fleet, and starts nothing. */
export async function restoreFleet(environment: Environment, options: RestoreFleetOptions): Promise<number> {
  const { json = false, from, confirm = null, reason = null } = options;
  const directory = await fleetDirectory(environment, options.fleet);
  if (!directory.ok) return refuse(environment, json, directory.refusal);
  const restored = await maintain(directory.value, 'restore', {
    file: resolve(environment.directory, from),
    confirm,
    reason,
  });
  if (!restored.ok) {
    const { refusal } = restored;
    return refuse(environment, json, refusal.code === 'store-locked' ? { ...refusal, remedy: END_FIRST } : refusal);
  }
  if (json) printJson(environment, restored.value);
  else printLines(environment.out, renderFleetRestore(restored.value, styleOf(environment, environment.out)));
  return EXIT.done;
}

/** The named directory, else the fleet that is found, else the default location. Creates it if it is missing. */
export async function fleetDirectory(environment: Environment, option: string | undefined): Promise<Answer<string>> {
  const { directory, home, root } = environment;
  const variable = (name: string): string | undefined => environment.variable(name);
  const located = await locateFleet({ option, directory, home, variable });
  if (located.ok) return answered(located.value.directory);
  if (located.refusal.code !== 'fleet-not-found') return located;
  const defaultDirectory = root ? '/etc/idunn' : join(variable('XDG_CONFIG_HOME') ?? join(home, '.config'), 'idunn');
  const place = resolve(directory, option ?? (variable('IDUNN_FLEET') || defaultDirectory));
  const trusted = await checkFleetTrusted(place);
  if (!trusted.ok) return trusted;
  // The mode lets services with their own users traverse the directory, which may contain their data.
  await makeOwnDirectory(place, 0o711);
  return answered(place);
}
