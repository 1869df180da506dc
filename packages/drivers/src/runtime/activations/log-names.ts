import { join } from 'node:path';
import { namesIn } from '@idunn/system/files';
import { isSegment } from './activation-directory.ts';

/** `ACTIVATION.log` for the main process, `ACTIVATION@PROCESS.log` for one that joined it. */
export function logPathIn(logs: string, target: string, activation: string, process?: string): string {
  const names = process === undefined ? [activation] : [activation, process];
  if (![target, ...names].every(isSegment)) throw new TypeError('a log is named by plain path segments');
  return join(logs, target, `${names.join('@')}.log`);
}

/** The logs of the processes that have ever joined an activation. */
export async function joinedLogs(logs: string, target: string, activation: string): Promise<readonly string[]> {
  const names = await namesIn(join(logs, target));
  return names
    .filter((name) => name.startsWith(`${activation}@`) && name.endsWith('.log'))
    .map((name) => join(logs, target, name));
}

/** The name that replaces the activation in the log of a Compose container, which outlives activations. */
export const containerLaunch = (number: number, id: string): string => `container-${number}-${id.slice(0, 12)}`;

export function containerOfLaunch(launch: string): { readonly number: number; readonly id: string } | null {
  const [, number, id] = /^container-(\d+)-([0-9a-f]+)$/.exec(launch) ?? [];
  return id === undefined ? null : { number: Number(number), id };
}
