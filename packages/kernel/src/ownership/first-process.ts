import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** This supervisor refuses to start unless it is the first process of its container. */
const S6_OVERLAY = '/package/admin/s6-overlay';
const MARK = 'IDUNN_BESIDE_FIRST';

interface FirstProgram {
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly cwd: string;
}

/**
 * For a helper that would start a program as its child. If the image needs that program to be the first process, the
 * helper starts itself again and becomes the program. In that second helper, the answer is true: the program runs as
 * process 1, and is stopped when the helper exits.
 */
export function runsBesideFirst({ argv, environment, cwd }: FirstProgram): boolean {
  if (process.argv.includes(MARK)) {
    process.on('exit', () => process.kill(1, 'SIGTERM'));
    return true;
  }
  if (process.pid !== 1 || !existsSync(S6_OVERLAY)) return false;
  const [node = '', ...words] = readFileSync('/proc/self/cmdline', 'utf8').split('\0').slice(0, -1);
  spawn(node, [...words, MARK], { stdio: ['ignore', 'inherit', 'inherit'] });
  process.chdir(cwd);
  const [name = ''] = argv;
  const places = name.includes('/') ? ['.'] : (environment['PATH'] ?? '').split(':');
  // Node ignores SIGPIPE, and an ignored signal survives `exec`.
  process.on('SIGPIPE', () => {});
  process.execve?.(places.map((place) => resolve(place, name)).find(existsSync) ?? name, [...argv], { ...environment });
  return false;
}
