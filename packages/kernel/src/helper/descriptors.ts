import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { devNull } from 'node:os';
import { ON_WINDOWS } from '../system/platform.ts';

const CLOSE_ON_EXEC = 0o2000000;

/**
 * The inherited descriptors that child processes would inherit too. Node sets close-on-exec on its own, but only on the
 * lowest inherited ones.
 */
export function handedOn(): readonly number[] {
  if (ON_WINDOWS) return [];
  return readdirSync('/proc/self/fd')
    .map(Number)
    .filter((descriptor) => descriptor > 2 && !closesOnExec(descriptor));
}

function closesOnExec(descriptor: number): boolean {
  try {
    const flags = /^flags:\s*(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[1];
    return flags === undefined || (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) !== 0;
  } catch {
    return true; // The directory's own descriptor, closed meanwhile.
  }
}

type Stdio = 'ignore' | 'pipe' | number;

/** Builds `stdio` for `spawn`, replacing each descriptor that would leak with `nothing`, a descriptor of /dev/null. */
export function onlyThese(stdio: readonly Stdio[], nothing: number): Stdio[] {
  const all: Stdio[] = [...stdio];
  for (const descriptor of handedOn()) {
    if (descriptor < stdio.length) continue;
    while (all.length < descriptor) all.push('ignore');
    all[descriptor] = nothing;
  }
  return all;
}

/** Runs `act` with a descriptor of /dev/null. */
export function withNothing<T>(act: (nothing: number) => T): T {
  const nothing = openSync(devNull, 'r+');
  try {
    return act(nothing);
  } finally {
    closeSync(nothing);
  }
}
