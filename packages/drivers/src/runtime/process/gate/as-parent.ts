import { spawn } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import { constants as system } from 'node:os';
import { isatty } from 'node:tty';
import type { GateOrders } from './orders.ts';

/** The exit status that a shell uses for a program that it cannot execute. */
const NOT_EXECUTABLE = 126;

/** Makes fifos or a terminal the standard streams. A terminal also becomes the controlling one of this session. */
export function takeStreams(paths: readonly [string, string, string]): void {
  // This open fails if the daemon has gone. Without it, the opens below would block for ever.
  const probe = openSync(paths[1], constants.O_WRONLY | constants.O_NONBLOCK);
  // Act as the input's writer for now: a fifo opens for reading only while it has a writer, and the daemon may have
  // closed its end already.
  const writer = openSync(paths[0], constants.O_RDWR);
  for (const [descriptor, path] of paths.entries()) {
    closeSync(descriptor);
    const mode = descriptor === 0 ? constants.O_RDONLY : constants.O_WRONLY;
    const flags = isatty(writer) ? constants.O_RDWR : mode;
    if (openSync(path, flags) !== descriptor) throw new Error(`${path} did not become descriptor ${descriptor}`);
  }
  for (const descriptor of [probe, writer]) closeSync(descriptor);
}

/**
 * Runs an operator's command as a child, and exits with its status. The command must not be the container's first
 * process, which gets only the signals that it catches: Ctrl-C would not end it.
 */
export function runAsParent(program: string, { argv: [argv0, ...args], environment }: GateOrders): void {
  // Ignore these signals. They are sent to the whole process group, so the command gets them itself.
  for (const name of ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGUSR1'] as const) process.on(name, () => {});
  const child = spawn(program, args, { argv0, env: { ...environment }, stdio: 'inherit' });
  // Forward SIGHUP, because an interactive shell has left the process group.
  process.on('SIGHUP', () => child.kill('SIGHUP'));
  child.on('error', ({ message }) => {
    console.error(`idunn: ${message}`);
    process.exit(NOT_EXECUTABLE);
  });
  child.on('exit', (code, signal) => process.exit(signal === null ? code : 128 + system.signals[signal]));
}
