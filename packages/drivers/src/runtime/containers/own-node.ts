import { realpathSync } from 'node:fs';
import { basename } from 'node:path';
import type { Outcome } from '@idunn/kernel';
import { tarOf } from '@idunn/release/tar';
import type { ContainerGrants } from './confined.ts';
import type { ContainerEngine } from './engine.ts';
import type { ContainerImage } from './model.ts';

/** Where Idunn's own files are in a container. */
export const INSIDE = '/.idunn';

export interface OwnNode {
  readonly words: readonly [string, ...string[]];
  readonly mounts: ContainerGrants['mounts'];
}

/** An image without files, for a container that runs only `ownNode`. */
export const emptyImage = (engine: ContainerEngine): Promise<Outcome<ContainerImage>> =>
  engine.ensureImported('localhost/idunn-empty:1', () => tarOf((add) => add({ name: 'tmp', type: 'directory' })));

/** The command and mounts that run this Node with its own loader and libraries, even in an empty or a musl image. */
export function ownNode(): OwnNode {
  // Otherwise the report does a reverse DNS lookup for every open socket.
  Object.assign(process.report, { excludeNetwork: true });
  const { sharedObjects } = process.report.getReport() as { sharedObjects: readonly string[] };
  const libraries = sharedObjects.filter((file) => file.startsWith('/') && file.includes('.so'));
  const loader = libraries.map((file) => basename(file)).find((name) => name.startsWith('ld-'));
  const node = [`${INSIDE}/${basename(process.execPath)}`, '--openssl-config=/dev/null'] as const;
  return {
    words: loader === undefined ? node : [`${INSIDE}/${loader}`, '--library-path', INSIDE, ...node],
    mounts: [process.execPath, ...libraries].map((file) => ({
      source: realpathSync(file),
      destination: `${INSIDE}/${basename(file)}`,
      writable: false,
    })),
  };
}
