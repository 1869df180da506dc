import { basename, join } from 'node:path';
import { OWN_FILES } from '@idunn/kernel/state-files';
import { lowerLayerOf, removeLinks, unmountLayers } from '@idunn/stores';
import { namesIn } from '@idunn/system/files';
import { dataDirectory } from '../names.ts';

/** Links must lie on the disk of the data, so those of a copy are in the state root. */
export const LINKS_PREFIX = `${OWN_FILES}links-`;

/** Unmounts the overlays of the copy in `directory` and of its providers, and deletes their links. */
export async function dropLayers(directory: string): Promise<void> {
  const providers = join(directory, 'providers');
  for (const name of await namesIn(providers)) await dropLayers(join(providers, name));
  const data = dataDirectory({ root: directory });
  await unmountLayers(data);
  const links = await lowerLayerOf(data);
  if (links !== null && basename(links).startsWith(LINKS_PREFIX)) await removeLinks(links);
}
