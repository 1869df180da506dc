import { dirname } from 'node:path';

/** A ladder file without a stored baseline, and the path where one belongs. */
export interface Floorless {
  readonly ladder: string;
  readonly floor: string;
}

/** The command that stores the ladder file as its own baseline. */
export function floorCommand({ ladder, floor }: Floorless): string {
  const [from, to, directory] = [ladder, floor, dirname(floor)].map(shellWord);
  return `mkdir -p ${directory} && cp ${from} ${to}`;
}

/** Quotes a path as one shell argument. */
const shellWord = (path: string): string =>
  /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
