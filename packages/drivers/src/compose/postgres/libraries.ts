// Compares the libraries with which two images of PostgreSQL sort text. An index is valid only for one sort order.
import type { ComposeContext } from '../context.ts';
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

/** Asks the image `earlier` and the service's next image. Neither gets any data. Returns `null` if one does not say. */
export function askLibraries(
  context: ComposeContext,
  { next, service, earlier }: { readonly next: RunnableProject; readonly service: string; readonly earlier: string },
  signal: AbortSignal,
): Promise<LibraryChange | null> {
  return onCopy(context, { ...next.placement, kind: 'upgrade' }, async (copy) => {
    const after = programsOf(next, service);
    const inside = await startIdle(
      copy,
      next,
      { before: { ...after, image: earlier, user: undefined }, after },
      signal,
    );
    const ask = async (name: string) => librariesIn(await inside(name)(['sh', '-c', PRINT_LIBRARIES]));
    const [from, to] = await Promise.all([ask('before'), ask('after')]);
    return from && to && { from, to };
  }).catch(() => null);
}
