import { dirname } from 'node:path';

/** A ladder file that has no floor, and the path that its floor would have. */
export interface Floorless {
  readonly ladder: string;
  readonly floor: string;
}

/** The command that gives the ladder file a floor. */
export function floorCommand({ ladder, floor }: Floorless): string {
  const [from, to, directory] = [ladder, floor, dirname(floor)].map(shellWord);
  return `mkdir -p ${directory} && cp ${from} ${to}`;
}

/** Quotes a path as one shell argument. */
const shellWord = (path: string): string =>
  /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
