import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { digestBytes, ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { namesIn } from '../../system/files.ts';

/** `sun_path` of a Unix socket holds 108 bytes, the closing zero among them. */
export const SOCKET_PATH_LIMIT_BYTES = 107;

/**
 * The files that every driver gives an activation; a supervisor may add more. `directory` is the program's, and
 * belongs to its user where it has one; `own` is the authority's, and nothing that it relies on lies anywhere else.
 */
export interface ActivationFiles {
  readonly directory: string;
  readonly own: string;
  /** Signed launch document; written last, so an activation that has it is whole. */
  readonly launch: string;
  /** The same for a program that speaks for itself. */
  readonly document: string;
  /** The activation record in an envelope of the authority: what a repeated mint answers. */
  readonly activation: string;
  /** In `directory` or in `own`: with whoever speaks for the program. */
  readonly keys: { readonly program: KeyFiles; readonly attendant: KeyFiles };
  readonly secrets: string;
  /** The same again, for taking them out of what is shown, and for whoever speaks for the program. */
  readonly keptSecrets: string;
  /** Made by the program. */
  readonly socket: string;
  /** Made by a program that serves on a Unix socket. */
  readonly endpoint: string;
}

interface KeyFiles {
  readonly activation: string;
  readonly signer: string;
}

export const endpointSocketIn = (directory: string): string => `${directory}/serve.sock`;

const keysIn = (directory: string): KeyFiles => ({
  activation: `${directory}/activation.key`,
  signer: `${directory}/signer.key`,
});

/** The directory's name is short because a socket's path is: 16 hexadecimal digits of the activation id's digest. */
export const directoryName = (activation: string): string => digestBytes(activation).slice(7, 23);

export const activationFiles = (runtime: string, activation: string): ActivationFiles =>
  filesNamed(runtime, directoryName(activation));

/** The files under one name of `keptNames`, whatever activation they are of. */
export function filesNamed(runtime: string, name: string): ActivationFiles {
  const directory = join(runtime, 'a', name);
  const own = join(runtime, 'own', name);
  return {
    directory,
    own,
    launch: `${own}/launch.json`,
    document: `${directory}/launch.json`,
    activation: `${own}/activation.json`,
    keys: { program: keysIn(directory), attendant: keysIn(own) },
    secrets: `${directory}/secrets`,
    keptSecrets: `${own}/secrets`,
    socket: `${directory}/channel.sock`,
    endpoint: endpointSocketIn(directory),
  };
}

/** Whether the program has the activation's key, and not an attendant. */
export const speaksForItself = ({ keys }: ActivationFiles): boolean => !existsSync(keys.attendant.activation);

/** The names of the activations that are kept, of daemons before this one too. */
export const keptNames = (runtime: string): Promise<readonly string[]> => namesIn(join(runtime, 'own'));
/** Refuses a runtime directory under which no program could listen. */
export function checkSocketPath(socket: string): Outcome<'fits'> {
  const bytes = Buffer.byteLength(socket);
  // A program of Windows listens on a named pipe.
  if (ON_WINDOWS || bytes <= SOCKET_PATH_LIMIT_BYTES) return ok('fits');
  return refused(
    refusal(
      'socket-path-too-long',
      `The socket path ${socket} has ${bytes} bytes; a Unix socket may have ${SOCKET_PATH_LIMIT_BYTES}.`,
    ),
  );
}

/** A name that is one plain path segment; ids and secret names become file names only through this. */
export const isSegment = (name: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(name);
