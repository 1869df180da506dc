import { basename, dirname } from 'node:path';
import { digestBytes } from '../digest.ts';

export const isPipeName = (path: string): boolean => path.startsWith('\\\\.\\pipe\\');

/** The Windows pipe that stands for a socket at this path. All users of a machine share one namespace of pipes. */
export const pipeNameOf = (path: string): string =>
  `\\\\.\\pipe\\idunn-${digestBytes(dirname(path).toLowerCase()).slice(7, 39)}-${basename(path)}`;
