import type { Digest } from '@idunn/kernel';
import type { Context } from '../context.ts';

/**
 * The images that somebody has built, loaded or pulled on the server under a tag of a Compose project. As
 * `docker compose up` would, the deployment takes them even if the commit is the same.
 */
export async function movedImages(
  { client, environment, json }: Context,
  target: string,
): Promise<{ readonly images?: Record<string, Digest> }> {
  const status = await client.status(target);
  const tags = Object.entries((status.ok && status.value.targets[0]?.project?.movedTags) || {});
  const moved = tags.filter((entry): entry is [string, Digest] => entry[1].startsWith('sha256:'));
  if (!json) for (const [tag] of moved) environment.err.write(`${tag} now names another image, which is deployed.\n`);
  return moved.length === 0 ? {} : { images: Object.fromEntries(moved) };
}
