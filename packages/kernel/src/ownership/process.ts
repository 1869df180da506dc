import { readFileSync } from 'node:fs';
import { ON_WINDOWS } from '../system/platform.ts';
import { windowsLife } from './windows-process.ts';

/**
 * Whether exactly this process is alive (F12). Returns `unknown` if /proc cannot be read or the process is a zombie.
 */
export function lives(pid: number, startTime: string): 'yes' | 'no' | 'unknown' {
  if (ON_WINDOWS) return ({ seen: 'yes', absent: 'no', unknown: 'unknown' } as const)[windowsLife(pid, startTime).kind];
  let line: string;
  try {
    line = readFileSync(`/proc/${pid}/stat`, 'latin1');
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : null;
    return code === 'ENOENT' || code === 'ESRCH' ? 'no' : 'unknown';
  }
  const fields = statFields(line);
  if (fields[19] !== startTime) return 'no';
  return fields[0] === 'Z' || fields[0] === 'X' ? 'unknown' : 'yes';
}

/**
 * The fields of /proc/PID/stat from the third on. The command name may contain any character, including a parenthesis.
 */
export const statFields = (line: string): readonly string[] => line.slice(line.lastIndexOf(')') + 2).split(' ');
