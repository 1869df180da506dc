// Finds what a deployment must say about a project's large folders and their settings.
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { PROJECT_NAMES } from '@idunn/stores';
import type { ComposeContext } from '../../context.ts';
import { largeFoldersOf } from './seen.ts';

export const deviceOf = (path: string): Promise<number | null> =>
  stat(path).then(
    ({ dev }) => dev,
    () => null,
  );

/** `defaultBackups` is the directory of the backups, or `null` if the operator has chosen one. */
export async function folderWarnings(
  context: ComposeContext,
  target: string,
  state: StateContract,
  defaultBackups: string | null,
): Promise<string[]> {
  const linked = (await largeFoldersOf(context, target, state)).filter(({ files }) => files > 0);
  const warnings = linked
    .filter(({ heldAs, isOftenEdited }) => heldAs === 'hard-link' && isOftenEdited)
    .map(({ name }) => `An undo cannot bring back files in ${name} that are changed in place.`);

  for (const name of Object.keys(state.folderLinks?.folders ?? {})) {
    const devices = await Promise.all(PROJECT_NAMES.pathsOf(name).map((path) => deviceOf(join(state.root, path))));
    if (devices.some((device) => device !== null)) continue;
    warnings.push(
      `folders.${JSON.stringify(name)} under [state] has no effect, because the data has no such folder. ` +
        'Begin with the name of a volume or a mounted path in the compose file, such as uploads or ./data.',
    );
  }

  if (linked.length > 0 && defaultBackups !== null && (await deviceOf(defaultBackups)) !== (await deviceOf(state.root)))
    warnings.push(
      `The backups in ${defaultBackups} are on another disk than the data. ` +
        `So they need room there for all of ${linked.map(({ name }) => name).join(', ')}, ` +
        'and a whole restore needs that room again on both disks. ' +
        'To have them share the snapshot’s files, set backup_root under [state] to a directory on the data’s disk. ' +
        'To keep the copies without this warning, set it to the present directory.',
    );
  return warnings;
}
