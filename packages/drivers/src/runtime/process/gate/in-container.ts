import { spawn } from 'node:child_process';
import {
  accessSync,
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  existsSync,
  openSync,
  readdirSync,
  statSync,
  writeSync,
} from 'node:fs';
import { resolve } from 'node:path';
import { takeStreams } from './as-parent.ts';
import { type GateOrders, SECRETS_INSIDE } from './orders.ts';

/** The exit code of a shell for "command not found". */
const NOT_FOUND = 127;
/** The exit code of a task that gets SIGTERM before its program runs. Such a task must not count as a success. */
const ENDED_BY_SIGTERM = 143;

/** Sets up the launcher inside a container. Returns the path of the program in the image. */
export function enterContainer(
  { argv: [name], environment, portRelay, streams, opened }: GateOrders,
  log: string,
): string {
  if (streams === undefined) {
    takeLog(log);
    // The first process of a container gets only the signals that it catches.
    process.on('SIGTERM', () => process.exit(opened === undefined ? ENDED_BY_SIGTERM : 0));
  } else takeStreams(streams);
  shareSecrets(`${process.env['IDUNN_ACTIVATION_DIRECTORY']}/secrets`);
  if (portRelay) spawn(portRelay[0], portRelay.slice(1), { stdio: ['ignore', 'ignore', 'inherit'], env: {} });

  const directories = name.includes('/') ? ['.'] : (environment['PATH'] ?? '').split(':');
  const program = directories.map((place) => resolve(place, name)).find(isExecutable);
  if (program !== undefined) return program;
  writeSync(2, `idunn: the image has no program ${name} that user ${process.getuid?.()} may execute\n`);
  return process.exit(NOT_FOUND);
}

/**
 * Copies the secrets for all of the container's users, because the entrypoint may drop to a user who cannot enter the
 * activation's directory.
 */
function shareSecrets(secretsDirectory: string): void {
  for (const name of existsSync(SECRETS_INSIDE) && existsSync(secretsDirectory) ? readdirSync(secretsDirectory) : []) {
    copyFileSync(`${secretsDirectory}/${name}`, `${SECRETS_INSIDE}/${name}`);
    chmodSync(`${SECRETS_INSIDE}/${name}`, 0o444);
  }
}

function takeLog(log: string): void {
  // A container that someone restarts by hand has no log relay. Fail here, because the opens below would block for
  // ever.
  const relayed = openSync(log, constants.O_WRONLY | constants.O_NONBLOCK);
  // Output bypasses the container engine, so no line is lost while that or the daemon is down.
  for (const descriptor of [1, 2]) {
    closeSync(descriptor);
    if (openSync(log, 'a') !== descriptor) throw new Error('the log did not take the place of the output');
  }
  closeSync(relayed);
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
