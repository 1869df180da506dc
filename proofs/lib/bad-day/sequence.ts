// The generator of sequences, for real servers and for the simulator.
import { type Dice, dice } from '@idunn/simulator';
import { chosenSeeds } from '../seeds.ts';

export const STORES = ['sqlite', 'postgres', 'mysql', 'compose'] as const;
export type Store = (typeof STORES)[number];

/**
 * Older code survives `add`, but not `rename`. The last two rename a column, and then delete every note and fail:
 * `fail` everywhere, and `fail-live` only on the live data.
 */
export type MigrationKind = 'add' | 'rename' | 'fail' | 'fail-live';

/**
 * What a commit breaks: its start, a page that a replay asks for, or a form that only visitors send. Only the simulator
 * has the last two, which no copy shows: the program crashes after a while, or its pages answer 404.
 */
export type Bug = 'start' | 'page' | 'form' | 'crash' | 'vanish';

export type Step =
  | { readonly kind: 'commit'; readonly migration?: MigrationKind; readonly bug?: Bug }
  | { readonly kind: 'variable'; readonly isBad: boolean }
  /** `back` counts from the newest backup. Without it, the command has `--latest`. */
  | { readonly kind: 'restore'; readonly back?: number; readonly withCode: boolean }
  | { readonly kind: 'up' | 'rollback' | 'restart' | 'backup' };

/** Steps that the operator takes in a row, before looking at the app. */
export type Episode = readonly Step[];

export interface Sequence {
  readonly store: Store;
  readonly seed: number;
  /** The recipe has `skip_if_unchanged`, which `init` writes for the migration tools that it knows. */
  readonly skipsIfUnchanged: boolean;
  readonly episodes: readonly Episode[];
}

const SOUND: Step = { kind: 'commit' };
const BAD = { kind: 'commit', bug: 'form' } as const satisfies Step;
const BAD_VARIABLE: Step = { kind: 'variable', isBad: true };
const ROLLBACK: Step = { kind: 'rollback' };
const OLDEST_RESTORED = 4;

/** Every sequence has each kind of episode, so no seed shows too little. The seed chooses the order and the details. */
export function sequenceOf(store: Store, seed: number): Sequence {
  const random = dice(seed * STORES.length + STORES.indexOf(store));
  const shuffled = episodesOf(random)
    .map((episode) => ({ episode, place: random.roll() }))
    .toSorted((a, b) => a.place - b.place)
    .map(({ episode }) => episode);
  return { store, seed, skipsIfUnchanged: random.hits(0.5), episodes: [[{ kind: 'backup' }], ...shuffled] };
}

function episodesOf(random: Dice): readonly Episode[] {
  const migration = (): MigrationKind => random.pick(['add', 'rename']);
  const restore = (withCode: boolean): Step => ({
    kind: 'restore',
    withCode,
    ...(random.hits(0.7) && { back: random.between(0, OLDEST_RESTORED) }),
  });
  const oneOf = (...episodes: readonly Episode[]): Episode => random.pick(episodes);
  return [
    [{ kind: 'commit', migration: 'add' }],
    [{ kind: 'commit', migration: 'rename' }],
    [{ kind: 'commit', migration: 'fail-live' }],
    oneOf([{ kind: 'commit', migration: 'fail' }], [{ kind: 'commit', bug: random.pick(['start', 'page']) }]),
    // A commit keeps the bug of the one before it, so these are two bad versions.
    [BAD, SOUND],
    [{ ...BAD, migration: migration() }],
    oneOf([BAD], [{ ...BAD, migration: migration() }, random.pick([ROLLBACK, SOUND, restore(true)])]),
    oneOf([BAD_VARIABLE], [BAD_VARIABLE, random.pick([ROLLBACK, SOUND])]),
    oneOf([SOUND], [{ kind: 'variable', isBad: false }]),
    [ROLLBACK],
    [{ kind: 'restart' }],
    [{ kind: 'backup' }],
    [restore(true)],
    [restore(false)],
    oneOf([restore(true)], [restore(false), { kind: 'up' }]),
  ];
}

/** The sequences that `IDUNN_STORES` (such as `sqlite,mysql`) and `IDUNN_SEEDS` (`7` or `1-500`) choose. */
export function chosenSequences(defaults: { readonly stores: readonly Store[]; readonly seeds: string }): Sequence[] {
  const names = process.env['IDUNN_STORES']?.split(',') ?? defaults.stores;
  const stores = STORES.filter((store) => names.includes(store));
  if (stores.length !== names.length) throw new Error(`IDUNN_STORES may name ${STORES.join(', ')}`);
  return chosenSeeds(defaults.seeds).flatMap((seed) => stores.map((store) => sequenceOf(store, seed)));
}
