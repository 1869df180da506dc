import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { RunInContainer } from '../postgres/containers.ts';

/** Runs a container's commands on this machine. They get no variable but those in `environment`. */
export const runLocally =
  (
    environment: Readonly<Record<string, string>>,
    options: { uid?: number; gid?: number; signal?: AbortSignal } = {},
  ): RunInContainer =>
  async ([program = '', ...args], { variables, input, read } = {}) => {
    const child = spawn(program === 'sh' ? '/bin/sh' : program, args, {
      ...options,
      cwd: '/',
      env: { ...environment, ...variables },
    });
    if (input === undefined) child.stdin.end();
    // A command that fails stops reading, and its exit code reports the failure.
    else pipeline(input, child.stdin).catch(() => {});
    const [output, errors, [code]] = await Promise.all([
      (read ?? text)(child.stdout),
      text(child.stderr),
      once(child, 'close'),
    ]);
    if (code !== 0) throw new Error(errors.trim() || output?.trim() || `${program} ended with the code ${code}`);
    return output?.trim() ?? '';
  };
