// Keeps a container's files on Docker's own disk, if `kept/` does not take them.

import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { send } from '../../runtime/containers/http.ts';
import type { ComposeContext } from '../context.ts';
import type { InspectedContainer } from '../inspected.ts';
import { serviceOf } from './containers.ts';
import type { KeptNote } from './kept-sets.ts';

const NAME = 'idunn-kept';

/**
 * Commits the container to an image. That needs room, so on a full disk it renames `upper`, the writable directory of
 * the container's overlay. Refused if neither works, and the container then has all its files.
 */
export async function keepInDocker(
  { engine }: Pick<ComposeContext, 'engine'>,
  container: InspectedContainer,
  upper: string | undefined,
  signal: AbortSignal,
): Promise<Outcome<Pick<KeptNote, 'image' | 'layer'>>> {
  const tag = container.Id.slice(0, 12);
  const query = { container: container.Id, repo: NAME, tag };
  const made = await send(engine, { method: 'POST', path: '/commit', query, body: blankConfig(container), signal });
  if (made.ok) return ok({ image: `${NAME}:${tag}` });

  const stays = (why: string): Outcome<never> => {
    const reason = `The container ${serviceOf(container)} stays, because its data could not be saved. ${why}`;
    const remedy = `Make room on the disk, and try again. To give up the data, run docker rm ${tag} first.`;
    return refused(refusal('container-engine-refused', reason, { remedy }));
  };
  if (upper === undefined) return stays(made.refusal.reason);
  // This is beside the directory of all layers, in which Docker would delete a name that it does not know.
  const layer = join(upper, '../../..', `${NAME}-${tag}`);
  try {
    await rename(upper, layer);
  } catch (error) {
    return stays(`${made.refusal.reason} ${messageOf(error)}`);
  }
  // If the removal is interrupted, Docker needs the directory to read the container again.
  await mkdir(upper).catch(() => null);
  return ok({ layer });
}

/**
 * With its labels, a container of the image would count as the project's, and its variables hold secrets. Docker adds
 * each one that a commit does not name, so they are named with empty values.
 */
function blankConfig({ Config: { Labels, Env } }: InspectedContainer): object {
  return {
    Labels: Object.fromEntries(Object.keys(Labels ?? {}).map((name) => [name, ''])),
    Env: (Env ?? []).map((entry) => (entry.startsWith('PATH=') ? entry : entry.replace(/=.*/s, '='))),
  };
}
