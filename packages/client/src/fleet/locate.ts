import { dirname, join, resolve } from 'node:path';
import { subcode } from '@idunn/kernel/messages';
import { readTextFile } from '@idunn/kernel/text';
import { type Answer, answered, declined } from '@idunn/schemas/answer';
import { readToml } from './toml.ts';
import { checkTrusted, relocationRemedy } from './trust.ts';

export const FLEET_FILE = 'fleet.toml';
export const POINTER_FILE = '.idunn.toml';

/** A fleet's directory, and the option or default that chose it. */
export interface Located {
  readonly directory: string;
  /** For display: `--fleet`, `IDUNN_FLEET`, the pointer's path, and so on. */
  readonly by: string;
}

export interface LocateRequest {
  /** The value of `--fleet`. */
  readonly option: string | undefined;
  readonly directory: string;
  readonly home: string;
  variable(name: string): string | undefined;
}

/**
 * Finds the fleet by `--fleet`, `IDUNN_FLEET`, a `.idunn.toml` in this directory or above, the user's configuration
 * directory and `/etc/idunn`, in that order. A named fleet must exist: a wrong name never falls through to the next
 * place. Refuses a fleet that another user could have written.
 */
export async function locateFleet(request: LocateRequest): Promise<Answer<Located>> {
  const located = await findFleet(request);
  if (!located.ok) return located;
  const trusted = await checkFleetTrusted(located.value.directory);
  return trusted.ok ? located : trusted;
}

/** Refuses if another user can write the fleet's directory, its file or its bindings directory. */
export async function checkFleetTrusted(directory: string): Promise<Answer<'trusted'>> {
  const trusted = await checkTrusted([directory, join(directory, FLEET_FILE), join(directory, 'bindings')]);
  if (trusted.ok || !(await holdsFleet(directory))) return trusted;
  const remedy = await relocationRemedy(directory);
  return remedy === null ? trusted : { ok: false, refusal: { ...trusted.refusal, remedy } };
}

async function findFleet(request: LocateRequest): Promise<Answer<Located>> {
  const { option, directory, home } = request;
  if (option !== undefined) return named(resolve(directory, option), '--fleet');
  const variable = request.variable('IDUNN_FLEET');
  if (variable !== undefined && variable !== '') return named(resolve(directory, variable), 'IDUNN_FLEET');
  const pointer = await nearestPointer(directory);
  if (pointer !== null) return followPointer(pointer);
  const configuration = join(request.variable('XDG_CONFIG_HOME') ?? join(home, '.config'), 'idunn');
  for (const place of [configuration, '/etc/idunn']) {
    if (await holdsFleet(place)) return answered({ directory: place, by: place });
  }
  return declined(
    'fleet-not-found',
    `no fleet: neither --fleet nor IDUNN_FLEET is given, no ${POINTER_FILE} is in ${directory} or above, ` +
      `and no ${FLEET_FILE} is in ${configuration} or /etc/idunn`,
    'Name the directory that holds fleet.toml with --fleet or IDUNN_FLEET. ' +
      'For a server, add --host USER@SERVER, or run idunn setup --host USER@SERVER once in a repository.',
    subcode('no-fleet-named'),
  );
}

async function named(directory: string, by: string): Promise<Answer<Located>> {
  if (await holdsFleet(directory)) return answered({ directory, by });
  return declined(
    'fleet-not-found',
    `${by} names ${directory}, and there is no ${FLEET_FILE} in it`,
    `Name a directory that holds ${FLEET_FILE}.`,
  );
}

async function followPointer(pointer: string): Promise<Answer<Located>> {
  const trusted = await checkTrusted([pointer]);
  if (!trusted.ok) return trusted;
  const read = await readToml(pointer);
  const fleet = read.value['fleet'];
  if (typeof fleet !== 'string') {
    return declined(
      'fleet-pointer-invalid',
      read.wrong ?? `${pointer} has no line fleet = "DIRECTORY"`,
      'Write the line, or name the fleet with --fleet.',
    );
  }
  const directory = resolve(dirname(pointer), fleet);
  if (await holdsFleet(directory)) return answered({ directory, by: pointer });
  return declined(
    'fleet-not-found',
    `${pointer} names ${directory}, and there is no ${FLEET_FILE} in it`,
    'Make the fleet (in the repository: npm run quickstart), or name another one with --fleet.',
  );
}

async function nearestPointer(from: string): Promise<string | null> {
  for (let at = resolve(from); ; at = dirname(at)) {
    const pointer = join(at, POINTER_FILE);
    if ((await readTextFile(pointer)) !== null) return pointer;
    if (dirname(at) === at) return null;
  }
}

const holdsFleet = async (directory: string): Promise<boolean> =>
  (await readTextFile(join(directory, FLEET_FILE))) !== null;
