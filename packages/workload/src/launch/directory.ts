import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ON_WINDOWS } from '../edge/machine.ts';
import { IdunnError, messageOf } from '../errors.ts';
import { type KeyPair, keyFromSeed } from '../wire/envelope.ts';
import { type LaunchDocument, readLaunchDocument } from './document.ts';
import { Secrets } from './secrets.ts';

/** The longest path that a Unix socket's address holds, in bytes. */
export const SOCKET_PATH_LIMIT_BYTES = 107;
const OTHERS = 0o077;
const SECRET_LIMIT_BYTES = 1_048_576;

/** What a program gets from its activation directory. */
export interface LoadedActivation {
  readonly launch: LaunchDocument;
  /** The activation's key first, then the service signer: the order of a presence's signatures. */
  readonly keys: readonly [KeyPair, KeyPair];
  readonly channelPath: string;
  readonly secrets: Secrets;
}

/**
 * Reads a whole activation directory. It refuses the directory of another activation (I5). `publicId` is the value of
 * IDUNN_ACTIVATION, if set. Throws `IdunnError`.
 */
export function readActivation(directory: string, publicId: string | undefined): LoadedActivation {
  const launch = readLaunch(join(directory, 'launch.json'));
  if (publicId !== undefined && publicId !== launch.activation) {
    const reason = `${directory} belongs to activation ${launch.activation}, not to ${publicId}`;
    throw new IdunnError('workload-launch-invalid', reason);
  }
  const channelPath = ON_WINDOWS ? `\\\\.\\pipe\\idunn-${launch.activation}` : join(directory, 'channel.sock');
  refuseLongSocketPath(channelPath);
  if (launch.observer !== null) refuseLongSocketPath(launch.observer.socket);
  return {
    launch,
    keys: [readKey(join(directory, 'activation.key')), readKey(join(directory, 'signer.key'))],
    channelPath,
    secrets: new Secrets(launch.secrets, (name) => readPrivate(join(directory, 'secrets', name))),
  };
}

/** Throws if a socket path is too long. The kernel would refuse it, or another program might truncate it. */
export function refuseLongSocketPath(path: string): void {
  const bytes = Buffer.byteLength(path);
  if (ON_WINDOWS || bytes <= SOCKET_PATH_LIMIT_BYTES) return;
  const reason = `The socket path ${path} has ${bytes} bytes; a Unix socket takes ${SOCKET_PATH_LIMIT_BYTES}`;
  throw new IdunnError('workload-socket-path-too-long', reason);
}

function readLaunch(path: string): LaunchDocument {
  try {
    return readLaunchDocument(JSON.parse(readFileSync(path, 'utf8')));
  } catch (cause) {
    const why = messageOf(cause);
    throw new IdunnError('workload-launch-invalid', `${path} cannot be used: ${why}`, { cause });
  }
}

function readKey(path: string): KeyPair {
  const seed = Buffer.from(readPrivate(path).trim(), 'base64');
  try {
    return keyFromSeed(seed);
  } catch (cause) {
    throw new IdunnError('workload-launch-invalid', `${path} holds no Ed25519 seed`, { cause });
  }
}

/** Refuses a credential that other users can read. On Windows, the agent’s access list ensures that they cannot. */
function readPrivate(path: string): string {
  const status = statSync(path, { throwIfNoEntry: false });
  if (status === undefined) throw new IdunnError('workload-launch-invalid', `${path} is missing`);
  if (!ON_WINDOWS && (status.mode & OTHERS) !== 0) {
    throw new IdunnError('workload-credential-exposed', `${path} is readable by other users`);
  }
  if (status.size > SECRET_LIMIT_BYTES) {
    throw new IdunnError('workload-launch-invalid', `${path} is larger than ${SECRET_LIMIT_BYTES} bytes`);
  }
  return readFileSync(path, 'utf8');
}
