import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { digestBytes, ON_WINDOWS, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { PathTrust, removeTree } from '@idunn/kernel/ownership';
import { followLink, makeFolder, makeLink } from '@idunn/release';
import { namesIn } from '@idunn/system/files';

/** A Unix socket's `sun_path` has 108 bytes, including the terminating zero. */
export const SOCKET_PATH_LIMIT_BYTES = 107;

/**
 * The files of one activation; a supervisor may add more. `directory` belongs to the program's user. `own` is private
 * to Idunn and holds everything that Idunn relies on.
 */
export interface ActivationFiles {
  readonly directory: string;
  readonly own: string;
  /** A link to `directory`. It exists only if that directory is in the service's own root. */
  readonly rootLink: string;
  /** The signed launch document. It is written last, so its presence means that the activation is complete. */
  readonly launch: string;
  /** A copy of the launch document for a program that uses the SDK. */
  readonly document: string;
  /** The signed activation record. A repeated mint returns it. */
  readonly activation: string;
  /** The keys go to whichever process signs presence: the program (`directory`) or the attendant (`own`). */
  readonly keys: { readonly program: KeyFiles; readonly attendant: KeyFiles };
  readonly secrets: string;
  /** A private copy of the secrets, for redacting logs and for the attendant. */
  readonly keptSecrets: string;
  /** The probe command, if it runs inside the service. */
  readonly probe: string;
  /** The program creates this socket. */
  readonly socket: string;
  /** A program that serves on a Unix socket creates this one. */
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

/** Names the directory by 16 hexadecimal digits of the id's digest, because a socket's path must be short. */
export const directoryName = (activation: string): string => digestBytes(activation).slice(7, 23);

export const activationFiles = (runtime: string, activation: string): ActivationFiles =>
  filesNamed(runtime, directoryName(activation));

/** The files for one name that `keptNames` returned. */
export function filesNamed(runtime: string, name: string): ActivationFiles {
  const own = join(runtime, 'own', name);
  const rootLink = `${own}/directory`;
  const directory = followLink(rootLink) ?? join(runtime, 'a', name);
  return {
    directory,
    own,
    rootLink,
    launch: `${own}/launch.json`,
    document: `${directory}/launch.json`,
    activation: `${own}/activation.json`,
    keys: { program: keysIn(directory), attendant: keysIn(own) },
    secrets: `${directory}/secrets`,
    keptSecrets: `${own}/secrets`,
    probe: `${own}/probe.json`,
    socket: `${directory}/channel.sock`,
    endpoint: endpointSocketIn(directory),
  };
}

/**
 * Places an activation's directory in its service's own folder. It also deletes the directories there whose links were
 * lost in a reboot.
 */
export async function placeInRoot(runtime: string, activation: string, folder: string): Promise<Outcome<'placed'>> {
  // A reboot empties /tmp and /dev/shm, so another user may have made the path since it was planned.
  if ((await new PathTrust().check(folder)) === null) await makeFolder(folder);
  const untrusted = await new PathTrust().check(folder);
  if (untrusted !== null) {
    const remedy = `Name another directory in roots.runtime and deploy, or ${untrusted.mend}`;
    return refused(refusal('fleet-untrusted', `${folder} is not used: ${untrusted.because}.`, { remedy }));
  }
  for (const name of (await namesIn(folder)).filter((one) => /^[0-9a-f]{16}$/.test(one))) {
    if (filesNamed(runtime, name).directory !== join(folder, name)) await removeTree(join(folder, name));
  }
  await makeLink(activationFiles(runtime, activation).rootLink, join(folder, directoryName(activation)));
  return ok('placed');
}

/** Whether the program signs its own presence, without an attendant. */
export const speaksForItself = ({ keys }: ActivationFiles): boolean => !existsSync(keys.attendant.activation);

/** The directory names of all existing activations, including those that earlier daemons created. */
export const keptNames = (runtime: string): Promise<readonly string[]> => namesIn(join(runtime, 'own'));
/** Refuses a runtime directory whose path is too long for a Unix socket. */
export function checkSocketPath(socket: string): Outcome<'fits'> {
  const bytes = Buffer.byteLength(socket);
  // On Windows the program listens on a named pipe.
  if (ON_WINDOWS || bytes <= SOCKET_PATH_LIMIT_BYTES) return ok('fits');
  return refused(
    refusal(
      'socket-path-too-long',
      `The socket path ${socket} has ${bytes} bytes; a Unix socket may have ${SOCKET_PATH_LIMIT_BYTES}.`,
    ),
  );
}

/** Whether a name is one plain path segment. Ids and secret names must pass this before they become file names. */
export const isSegment = (name: string): boolean => /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(name);
