// Compares the libraries with which two images of PostgreSQL sort text. An index is valid only for one sort order.
import type { ComposeContext } from '../context.ts';
import { inspectImage } from '../images/engine.ts';
import type { RunnableProject } from '../ports.ts';
import { onCopy } from '../trial/copy.ts';
import { programsOf, startIdle } from './containers.ts';
import { PRINT_LIBRARIES } from './scripts.ts';

export interface SortLibraries {
  /** Such as `glibc 2.36`. musl has no version here, because it always sorts by code point. */
  readonly libc: string;
  /** Such as `ICU 72`. */
  readonly icu: string;
}

export interface LibraryChange {
  readonly from: SortLibraries;
  readonly to: SortLibraries;
}

/** Reads the output of `PRINT_LIBRARIES`. Returns `null` if it names no C library. */
export function librariesIn(output: string): SortLibraries | null {
  const glibc = /^ldd \(.*\) (\d+\.\d+)/m.exec(output)?.[1];
  const libc = /^musl libc/m.test(output) ? 'musl' : glibc && `glibc ${glibc}`;
  const icu = /libicuuc\.so\.(\d+)/.exec(output)?.[1];
  return libc === undefined ? null : { libc, icu: icu === undefined ? 'no ICU' : `ICU ${icu}` };
}

export const changedLibraries = ({ from, to }: LibraryChange): readonly (keyof SortLibraries)[] =>
  (['libc', 'icu'] as const).filter((library) => from[library] !== to[library]);

export const describeLibraries = (change: LibraryChange): string =>
  changedLibraries(change)
    .map((library) => `${change.from[library]} to ${change.to[library]}`)
    .join(', ');

/** An image that is gone, or does not say, may have had any libraries. These differ from all. */
const UNKNOWN: SortLibraries = { libc: 'an unknown C library', icu: 'an unknown ICU' };
const REMEMBERED_IMAGES = 64;
/** What images have answered, by their id. The start after a rehearsal asks again, while visitors wait. */
const answers = new Map<string, SortLibraries>();

/** Asks the image `earlier` and the service's next image. Neither gets data. Returns `null` if the next is silent. */
export async function askLibraries(
  context: ComposeContext,
  { next, service, earlier }: { readonly next: RunnableProject; readonly service: string; readonly earlier: string },
  signal: AbortSignal,
): Promise<LibraryChange | null> {
  const later = next.images[service]?.id ?? '';
  if (answers.size > REMEMBERED_IMAGES) answers.clear();
  if (!answers.has(earlier) || !answers.has(later)) {
    const [after, image] = [programsOf(next, service), await inspectImage(context.engine, earlier)];
    const before = image.ok && image.value !== null && { before: { ...after, image: earlier, user: undefined } };
    await onCopy(context, { ...next.placement, kind: 'upgrade' }, async (copy) => {
      const inside = await startIdle(copy, next, { ...before, after }, signal);
      async function ask(name: string, id: string): Promise<void> {
        const libraries = librariesIn(await inside(name)(['sh', '-c', PRINT_LIBRARIES]));
        if (libraries !== null) answers.set(id, libraries);
      }
      await Promise.all([before && ask('before', earlier), ask('after', later)]);
    }).catch(() => null);
  }
  const to = answers.get(later);
  return to === undefined ? null : { from: answers.get(earlier) ?? UNKNOWN, to };
}
