import { basename } from 'node:path';
import { egressShown, throughEgress } from '../bubblewrap/egress/inside.ts';
import { PLACES } from '../bubblewrap/places.ts';
import type { Shown } from '../bubblewrap/view.ts';

const LIBRARIES = `${PLACES.egress}/lib`;

/** An image may have another C library, or none. So the forwarder's Node brings its own loader and libraries. */
export function forwarderIn(socket: string): { readonly shown: readonly Shown[]; readonly words: readonly string[] } {
  const libraries = librariesOfNode().map(
    (source): Shown => ({ kind: 'read-only', source, destination: `${LIBRARIES}/${basename(source)}` }),
  );
  const loader = libraries.find(({ destination }) => basename(destination).startsWith('ld-'))?.destination;
  return {
    shown: [...egressShown(socket), ...libraries],
    words: [...(loader === undefined ? [] : [loader, '--library-path', LIBRARIES]), ...throughEgress],
  };
}

function librariesOfNode(): readonly string[] {
  // Otherwise the report looks up the name of every peer.
  Object.assign(process.report, { excludeNetwork: true });
  const { sharedObjects } = process.report.getReport() as { readonly sharedObjects: readonly string[] };
  const files = sharedObjects.filter((path) => path.startsWith('/') && path.includes('.so'));
  return [...new Map(files.map((path) => [basename(path), path])).values()];
}
