import { realpath, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import {
  type Account,
  type Answer,
  answered,
  checkFleetTrusted,
  declined,
  defaultDirectories,
  FLEET_FILE,
  type FleetDirectories,
  fleetDirectories,
  fleetIdIn,
  locateFleet,
  POINTER_FILE,
} from '@idunn/client';
import { comment, firstFleetKeys, listOf, paragraphs, quoted } from '@idunn/init';
import type { InstallEnvironment } from '../system/context.ts';
import { sudoCaller } from '../system/sudo-caller.ts';
import { exists } from '../system/write-once.ts';
import type { SetupFacts } from './model.ts';
import { idOf } from './place-target.ts';

/** The fleet that is set up. */
export interface SetupPlace {
  readonly fleet: SetupFacts['fleet'];
  readonly directories: FleetDirectories;
}

const STANDARD_ID = 'main';

/** Finds the fleet as every command does. If there is none, plans a new one where later commands will look. */
export async function placeSetup(
  environment: InstallEnvironment,
  option: string | undefined,
): Promise<Answer<SetupPlace>> {
  const { directory, home, root } = environment;
  const variable = (name: string): string | undefined => environment.variable(name);
  const standard = root ? '/etc/idunn' : join(variable('XDG_CONFIG_HOME') ?? join(home, '.config'), 'idunn');
  const named = option ?? (variable('IDUNN_FLEET') || undefined);
  const located = await locateFleet({ option, directory, home, variable });
  if (located.ok) return existing(environment, await realpath(located.value.directory), standard);
  const place = named === undefined ? standard : resolve(directory, named);
  // A pointer file that leads nowhere is a mistake, not a machine without a fleet.
  const hasNoFleet =
    located.refusal.code === 'fleet-not-found' && (named !== undefined || !(await hasPointer(directory)));
  if (!hasNoFleet || (await exists(join(place, FLEET_FILE)))) return located;

  const trusted = await checkFleetTrusted(place);
  if (!trusted.ok) return trusted;
  const id = place === standard ? STANDARD_ID : idOf(place);
  const directories = defaultDirectories(id, underSystemd(environment));
  if (await exists(join(directories.state, 'records.sqlite'))) {
    return declined(
      'setup-conflict',
      `a new fleet in ${place} would be called ${id}, and ${directories.state} holds the records of such a fleet`,
      'Name that fleet with --fleet, put its fleet.toml back, or name a directory with another name.',
    );
  }
  const caller = sudoCaller(environment);
  const text = fleetText(id, directories, caller === null ? [] : [caller.name]);
  return answered({ fleet: { id, directory: await futureRealPath(place), text }, directories });
}

async function existing(
  environment: InstallEnvironment,
  directory: string,
  standard: string,
): Promise<Answer<SetupPlace>> {
  const { root, home, user } = environment;
  if (!root && (await stat(directory)).uid !== user.uid) {
    return declined(
      'setup-conflict',
      `the fleet in ${directory} belongs to root`,
      `Run sudo idunn setup, or create a fleet of your own with idunn setup --fleet ${standard}.`,
    );
  }

  const inShell = await fleetDirectories(directory, { root, home, variable: (name) => environment.variable(name) });
  if (!inShell.ok) return inShell;
  const inUnit = await fleetDirectories(directory, underSystemd(environment));
  if (!inUnit.ok) return inUnit;
  if (inShell.value.runtime !== inUnit.value.runtime) {
    return declined(
      'setup-conflict',
      `the runtime directory is ${inShell.value.runtime} in this shell, ` +
        `and would be ${inUnit.value.runtime} under systemd`,
      `Name the one that is in use in ${join(directory, FLEET_FILE)}: runtime = "…" under [directories].`,
    );
  }
  const id = (await fleetIdIn(directory)) ?? '';
  if (/^[\w.-]{1,200}$/.test(id)) return answered({ fleet: { id, directory, text: null }, directories: inShell.value });
  return declined('fleet-pointer-invalid', `${quoted(id)} is no id of a fleet`, `Correct ${FLEET_FILE}.`);
}

const underSystemd = (environment: InstallEnvironment): Account => ({
  root: environment.root,
  home: environment.home,
  variable: (name) => (name === 'XDG_RUNTIME_DIR' ? `/run/user/${environment.user.uid}` : environment.variable(name)),
});

const hasPointer = async (at: string): Promise<boolean> =>
  (await exists(join(at, POINTER_FILE))) || (dirname(at) !== at && hasPointer(dirname(at)));

/** The real path that a directory will have once it exists. */
const futureRealPath = (path: string): Promise<string> =>
  realpath(path).catch(async () => join(await futureRealPath(dirname(path)), basename(path)));

/** The directories are explicit, so that every shell finds the daemon, even after `su` and under cron. */
const fleetText = (id: string, directories: FleetDirectories, owners: readonly string[]): string =>
  paragraphs([
    comment(
      'A fleet: the services that one daemon manages. Written by idunn setup; all fields: docs/reference/fleet.md.',
    ),
    firstFleetKeys(id),
    ['[directories]', ...Object.entries(directories).map(([name, path]) => `${name} = ${quoted(path)}`)].join('\n'),
    owners.length === 0
      ? null
      : `# Whose local repositories are deployed, beside root's.\n[source]\norigin_owners = ${listOf(owners)}`,
  ]);
