import { projectOf } from '@idunn/config';
import type { LocalHost } from '@idunn/host';
import { within } from '@idunn/kernel';
import type { DaemonContext } from '../core/context.ts';
import { LOOK_MS, type WriteNote } from '../data/writes.ts';
import { servedLast } from '../deploy/verify/dossier.ts';

const PLACES_SHOWN = 5;

/** The notes about writes outside volumes, each with the line that would keep them. */
export function volumeNotes(
  target: string,
  writes: Awaited<ReturnType<LocalHost['containers']['writes']>>,
  isLoneDockerfile: boolean,
): { detail: string; remedy: string }[] {
  return writes.map(({ service, places, savedIn }) => {
    const paths = places.slice(0, PLACES_SHOWN).join(', ') + (places.length > PLACES_SHOWN ? ' and more' : '');
    if (savedIn !== null) {
      return {
        detail: `an earlier container ${service} of ${target} wrote ${paths} outside its volumes, and that was saved`,
        remedy: `The files are in ${savedIn} on the server. Take what you need, and delete that directory.`,
      };
    }
    return {
      detail:
        `the container ${service} of ${target} wrote ${paths} outside its volumes: ` +
        'no backup holds that, and its next container lacks it',
      remedy: howToKeep(service, places.slice(0, PLACES_SHOWN), isLoneDockerfile),
    };
  });
}

/** A written path is a file only if it lies beside the program, where a volume would hide the program. */
const isFile = (place: string): boolean => /[^/]\.\w+(?:-\w+)?$/.test(place);

function howToKeep(service: string, places: readonly string[], isLoneDockerfile: boolean): string {
  const directories = places.filter((place) => !isFile(place));
  if (directories.length === 0) {
    return 'If that is data, have the program write it into a directory of its own, and make that a volume.';
  }
  if (isLoneDockerfile) {
    return ['If that is data, add to the Dockerfile:', ...directories.map((path) => `  VOLUME ${path}`)].join('\n');
  }
  const volumeOf = (path: string): string => `${service}${path.replaceAll(/[^a-zA-Z0-9]+/g, '-')}`;
  return [
    'If that is data, add to the compose file:',
    '  services:',
    `    ${service}:`,
    '      volumes:',
    ...directories.map((path) => `        - "${volumeOf(path)}:${path}"`),
    '  volumes:',
    ...directories.map((path) => `    ${volumeOf(path)}:`),
  ].join('\n');
}

/** Like `writeNotes`, for a Compose project; `null` for any other service. */
export async function projectWriteNotes(
  { store, machine }: DaemonContext,
  containers: LocalHost['containers'],
  target: string,
): Promise<readonly WriteNote[] | null> {
  const project = containers.has(target) ? projectOf((await servedLast(store, target))?.plan.launch) : null;
  if (project === null) return null;
  const writes = await within(machine.timers, LOOK_MS, containers.writes(target));
  return writes === 'late' ? [] : volumeNotes(target, writes, project.dockerfile !== undefined);
}
