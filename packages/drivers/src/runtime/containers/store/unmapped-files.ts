import { lstatSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { giveWay } from '@idunn/release';

/** Thrown if Docker runs a layer with a file that every copy of that layer would lack. */
export class IncompleteLayer extends Error {}

/**
 * Under `userns-remap`, some versions of BuildKit unpack the archive of an `ADD` with unmapped owners
 * (moby/buildkit#4708). Docker then leaves those files out of the layer's tar, and only logs that. The image would
 * work until it has to be loaded again. `root` is the engine's directory, which is named after its first mapped ids.
 */
export async function assertAllMapped(root: string, unpacked: string): Promise<void> {
  const firstId = /\/(\d+)\.\d+$/.exec(root)?.[1];
  if (firstId === undefined) return;
  const directories = ['/'];
  for (const directory of directories) {
    for (const name of await readdir(join(unpacked, directory))) {
      await giveWay();
      const path = join(directory, name);
      const found = lstatSync(join(unpacked, path));
      if (found.isDirectory()) directories.push(path);
      if (!found.isFile() || found.size === 0 || found.uid >= Number(firstId)) continue;
      throw new IncompleteLayer(
        `This Docker cannot save ${path} of the image, because it has not mapped the file’s owner for userns-remap. ` +
          'Upgrade Docker, or replace the ADD of an archive with COPY and RUN tar.',
      );
    }
  }
}
