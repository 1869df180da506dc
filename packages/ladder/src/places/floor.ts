import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { decodeText, type Outcome, ok, replaceFile } from '@idunn/kernel';
import { parseLadder } from '../ladder/parse.ts';
import { createRegistry, loadOver, type SlotRegistry } from '../registry/registry.ts';
import { readBytes, readBytesIfAny, realPath } from './files.ts';

/** Where the stored baselines of ladders, called floors, are kept. Editing a ladder file does not affect them. */
export interface Floors {
  /**
   * Each holds a ladder file's stored baseline (its floor) under that file's own path, as in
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
export async function floorOf(ladder: string, named: string | undefined, floors?: Floors): Promise<Outcome<Floor>> {
  const baselines: Baseline[] = [];
  if (named !== undefined) {
    const source = await readBytes(named);
    const read = source.ok ? baselineOf(source.value, named) : source;
    if (!read.ok) return read;
    baselines.push(read.value);
  }
  const [wanted] = baselines;
  const places = (floors?.directories ?? []).map((directory) => keptAt(directory, ladder));
  for (const place of places) {
    const source = await readBytesIfAny(place);
    if (!source.ok) return source;
    if (source.value === null) continue;
    const read = baselineOf(source.value, place);
    if (!read.ok) return read;
    baselines.push(read.value);
  }
  const [own] = places;
  const keeps = floors?.keep === true && wanted !== undefined && own !== undefined;
  const before = baselines.find(({ file }) => file === own);
  const notes = keeps && guardsMore(wanted, before) ? [await keep(wanted, own)] : [];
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
const guardsMore = (wanted: Baseline, before: Baseline | undefined): boolean =>
  before === undefined || (wanted.text !== before.text && loadOver(before.registry, wanted.registry.ladder).ok);

async function keep({ file, text }: Baseline, place: string): Promise<string> {
  const why = await mkdir(dirname(place), { recursive: true, mode: 0o700 }).then(
    async () => {
      const written = await replaceFile(place, text);
      return written.kind === 'failed' ? written.because : null;
    },
    (error: unknown) => String(error),
  );
  return why === null
    ? `The baseline ${file} is kept as ${place}: what it guards stays guarded without the places file.`
    : `The baseline ${file} holds only while the places file names it: it could not be kept as ${place} (${why}).`;
}
