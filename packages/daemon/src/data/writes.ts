import { howToKeep, refusedWrite } from '@idunn/client/words';
import type { Host } from '@idunn/host';
import type { Timers } from '@idunn/kernel';
import type { ApiParts } from '../access/api/deps.ts';
import type { ReadTarget } from '../access/api/status.ts';

const LOG_LINES = 200;
const DOCTOR_TARGETS = 50;
/** The longest that `status` waits for a slow container engine or machine. */
export const LOOK_MS = 3_000;

export type WriteNote = { readonly detail: string; readonly remedy: string };

/** What a service writes outside its stores, or fails to. It looks only when someone asks. */
export function writeNotes(
  host: Host,
  timers: Timers,
  target: string,
  activation?: string,
): Promise<readonly WriteNote[]> {
  return new Promise((resolve) => {
    const cancel = timers.after(LOOK_MS, () => resolve([]));
    void look(host, target, activation)
      .then(resolve, () => resolve([]))
      .finally(cancel);
  });
}

async function look({ workload, upkeep }: Host, target: string, activation?: string): Promise<WriteNote[]> {
  const lines = activation === undefined ? [] : await workload.logTail(target, activation, LOG_LINES);
  const write = refusedWrite(lines.toReversed().join('\n'));
  const written = ((await upkeep.containerWrites?.(target)) ?? []).flatMap(({ container, isKept, places }) => {
    const detail = `an earlier container of ${target} wrote ${places.join(', ')} outside its stores, and is kept`;
    const remedy = `Save the files with podman (or docker) cp ${container}:${places[0]} . and then rm the container.`;
    if (isKept) return { detail, remedy };
    return places.map((place) => ({
      detail: `${target} wrote ${place} outside its stores: no backup holds it, and the next start lacks it`,
      remedy: howToKeep(place),
    }));
  });
  const detail = `${target} could not write or open ${write?.path}, and a release is read-only`;
  return write === null ? written : [{ detail, remedy: write.remedy }, ...written];
}

export async function writeChecks(all: readonly ReadTarget[], notesOf: NonNullable<ApiParts['writes']>) {
  const notes = all.slice(0, DOCTOR_TARGETS).map(({ target, admitted }) => notesOf(target, admitted?.activation));
  return (await Promise.all(notes)).flat().map((note) => ({ check: 'writes', verdict: 'note', ...note }) as const);
}
