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
 * Lets a program be process 1 if its image needs that, instead of being a helper's child. The helper spawns a copy of
 * itself, and then execs the program. Returns true in that copy, which stops the program when it exits. Returns false
 * if the helper should start the program as usual.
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
  // Node ignores SIGPIPE, and an ignored signal stays ignored after `exec`. A handled one is reset to its default.
  process.on('SIGPIPE', () => {});
  process.execve?.(places.map((place) => resolve(place, name)).find(existsSync) ?? name, [...argv], { ...environment });
  return false;
}
