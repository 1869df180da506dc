import { basename, dirname, join, resolve } from 'node:path';
import {
  type Answer,
  answered,
  checkFleetTrusted,
  declined,
  FLEET_FILE,
  fleetDirectories,
  locateFleet,
} from '@idunn/client';
import { fleetText, freePort, openDirectoryOf, stateRootOf } from '@idunn/init';
import { shortDigest } from '@idunn/kernel';
import type { InstallEnvironment } from '../system/context.ts';
import { exists } from '../system/write-once.ts';

/** The fleet that a target is added to, and the target's resources there. */
export interface FleetPlacement {
  readonly directory: string;
  /** The text of fleet.toml for a new fleet. `null` for an existing one. */
  readonly text: string | null;
  /** The value of `--fleet` for the next commands. `null` if the fleet is found without it. */
  readonly flag: string | null;
  readonly stateRoot: string;
  /** The directories that a service's user must reach. */
  readonly served: readonly string[];
  readonly port: number;
}

/** A Unix socket path has at most 107 bytes. The longest one below the runtime directory uses 36 of them. */
export const LONGEST_RUNTIME_BYTES = 71;

/** Finds the fleet as every command does. If `--fleet` names a fleet that does not exist, plans a new one. */
export async function placeInFleet(
  environment: InstallEnvironment,
  options: { readonly fleet?: string; readonly port?: number },
  target: string,
): Promise<Answer<FleetPlacement>> {
  const { directory: from, home, root } = environment;
  const variable = (name: string): string | undefined => environment.variable(name);
  const namedDirectory = options.fleet === undefined ? null : resolve(from, options.fleet);
  const isNewFleet = namedDirectory !== null && !(await exists(join(namedDirectory, FLEET_FILE)));
  let directory = namedDirectory;
  if (directory === null || !isNewFleet) {
    const located = await locateFleet({
      option: options.fleet,
      directory: from,
      home,
      variable,
    });
    if (!located.ok) {
      const { code, reason } = located.refusal;
      if (code === 'fleet-untrusted') return located;
      return declined(
        code,
        reason,
        'For a server, run idunn setup --host USER@SERVER here first, or idunn setup on it. ' +
          'Otherwise run idunn init --fleet DIRECTORY: a fleet is made there.',
      );
    }
    directory = located.value.directory;
  }

  const trusted = await checkFleetTrusted(directory);
  if (!trusted.ok) return trusted;
  const port = options.port ?? (await freePort(join(directory, 'bindings')));
  const openDirectory = await openDirectoryOf(directory, environment.root);
  const runtime = openDirectory === null ? runtimeOf(directory, environment.user.uid) : join(openDirectory, 'run');
  const existing = isNewFleet ? null : await fleetDirectories(directory, { root, home, variable });
  return answered({
    directory,
    text: isNewFleet
      ? fleetText(idOf(directory), runtime, openDirectory === null ? undefined : join(openDirectory, 'releases'))
      : null,
    served: existing?.ok === true ? [dirname(existing.value.runtime), dirname(existing.value.releases)] : [],
    flag: options.fleet === undefined ? null : directory,
    stateRoot: stateRootOf(openDirectory ?? directory, target),
    port,
  });
}

export function idOf(directory: string): string {
  const name = basename(directory)
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-+|-+$/g, '');
  return name === '' || name.length > 63 ? 'home' : name;
}

/** A new fleet's runtime directory: `run` inside the fleet, or one in /tmp if socket paths would get too long there. */
function runtimeOf(directory: string, uid: number): string {
  if (Buffer.byteLength(join(directory, 'run')) <= LONGEST_RUNTIME_BYTES) return 'run';
  return `/tmp/idunn-${uid}-${shortDigest(directory)}`;
}
