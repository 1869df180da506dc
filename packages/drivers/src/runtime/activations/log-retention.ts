import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { unlinkIfThere } from '@idunn/system/files';
import { containerOfLaunch } from './log-names.ts';

/** How many exited activations of a target keep their logs: enough to investigate a bad week. */
export const KEPT_LOGS = 50;

/** Matches the log of any process of an activation, including rotated files. */
const LOG_NAME = /^(?<activation>[^@]+)(?:@.+)?\.log(?:\.\d+)?(?:\.times(?:\.draft)?)?$/;

/**
 * Deletes the oldest logs of a target beyond `KEPT_LOGS`, so that deployments never fill the disk. Logs of existing
 * activations stay and do not count. The logs of a project's containers are counted apart.
 */
export async function forgetOldLogs(
  directory: string,
  stillExists: (activation: string) => boolean,
  kind: 'activations' | 'containers' = 'activations',
): Promise<void> {
  const ended = new Map<string, { readonly files: string[]; atMs: number }>();
  for (const name of await readdir(directory)) {
    const activation = LOG_NAME.exec(name)?.groups?.['activation'];
    // Skip a file that is no log, and a log of the kind that this call does not prune.
    if (activation === undefined || (containerOfLaunch(activation) === null) !== (kind === 'activations')) continue;
    if (stillExists(activation)) continue;
    const file = join(directory, name);
    const logs = ended.get(activation) ?? { files: [], atMs: 0 };
    logs.files.push(file);
    logs.atMs = Math.max(logs.atMs, await writtenAt(file));
    ended.set(activation, logs);
  }
  const newestFirst = [...ended.values()].toSorted((a, b) => b.atMs - a.atMs);
  for (const { files } of newestFirst.slice(KEPT_LOGS)) for (const file of files) await unlinkIfThere(file);
}

async function writtenAt(file: string): Promise<number> {
  try {
    return (await stat(file)).mtimeMs;
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return 0;
    throw error;
  }
}
