import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { decodeText, type Outcome, ok, replaceFile } from '@idunn/kernel';
import { parseLadder } from '../ladder/parse.ts';
import { createRegistry, loadOver, type SlotRegistry } from '../registry/registry.ts';
import { readBytes, readBytesIfAny, realPath } from './files.ts';

/** Where the stored baselines of ladders, called floors, are kept. Editing a ladder file does not affect them. */
export interface Floors {
  /**
   * Each directory stores a ladder file's baseline under the ladder file's full path, as in
   * `<directory>/srv/shop/ladder.yaml`.
   */
  readonly directories: readonly [first: string, ...others: string[]];
  /** Whether a places file's baseline is copied into the first directory, where it applies even without that file. */
  readonly keep: boolean;
}

/** The baselines that keep a ladder's slots guarded. */
export interface Floor {
  readonly baselines: readonly SlotRegistry[];
  /** Messages for the operator about storing the baseline. */
  readonly notes: readonly string[];
}

/** Loads the baseline that the places file names, and any baseline stored for the ladder file. */
export async function floorOf(
  ladder: string,
  baselineFile: string | undefined,
  floors?: Floors,
): Promise<Outcome<Floor>> {
  const baselines: Baseline[] = [];
  if (baselineFile !== undefined) {
    const source = await readBytes(baselineFile);
    const read = source.ok ? baselineOf(source.value, baselineFile) : source;
    if (!read.ok) return read;
    baselines.push(read.value);
  }
  const [namedBaseline] = baselines;

  const places = (floors?.directories ?? []).map((directory) => keptAt(directory, ladder));
  for (const place of places) {
    const source = await readBytesIfAny(place);
    if (!source.ok) return source;
    if (source.value === null) continue;
    const read = baselineOf(source.value, place);
    if (!read.ok) return read;
    baselines.push(read.value);
  }

  const [firstPlace] = places;
  const mayStore = floors?.keep === true && namedBaseline !== undefined && firstPlace !== undefined;
  const stored = baselines.find(({ file }) => file === firstPlace);
  const notes =
    mayStore && shouldReplace(namedBaseline, stored) ? [await storeBaseline(namedBaseline, firstPlace)] : [];
  return ok({ baselines: baselines.map(({ registry }) => registry), notes });
}

/** The path of a ladder file's stored baseline. */
export const keptAt = (directory: string, ladder: string): string => join(directory, realPath(ladder));

interface Baseline {
  readonly file: string;
  readonly text: string;
  readonly registry: SlotRegistry;
}

function baselineOf(source: Uint8Array, file: string): Outcome<Baseline> {
  const ladder = parseLadder(source, file);
  if (!ladder.ok) return ladder;
  const decoded = decodeText(source);
  const text = 'text' in decoded ? decoded.text : '';
  const registry = createRegistry(ladder.value.slots, ladder.value.meta);
  return registry.ok ? ok({ file, text, registry: registry.value }) : registry;
}

/** A stored baseline is replaced only by one that guards at least as much. Only a person can weaken it. */
const shouldReplace = (namedBaseline: Baseline, stored: Baseline | undefined): boolean =>
  stored === undefined ||
  (namedBaseline.text !== stored.text && loadOver(stored.registry, namedBaseline.registry.ladder).ok);

/** Writes the baseline to `place`. Returns a note that tells the operator whether this worked. */
async function storeBaseline({ file, text }: Baseline, place: string): Promise<string> {
  const failure = await mkdir(dirname(place), { recursive: true, mode: 0o700 }).then(
    async () => {
      const written = await replaceFile(place, text);
      return written.kind === 'failed' ? written.because : null;
    },
    (error: unknown) => String(error),
  );
  return failure === null
    ? `The baseline ${file} is kept as ${place}: what it guards stays guarded without the places file.`
    : `The baseline ${file} holds only while the places file names it: it could not be kept as ${place} (${failure}).`;
}
