// A load that neutralises its copy before it replaces anything. So no failure or crash leaves real data in a slot.
import { type ChangedRows, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { Slot } from '../ladder/model.ts';
import type { AppData } from './app-data.ts';
import type { LoadReport } from './report.ts';

export interface LoadSteps {
  readonly neutralises: boolean;
  /** Runs when the copy lies ready beside the data. If it refuses, the load deletes the copy and replaces nothing. */
  readonly beforeExchange: (changed: readonly ChangedRows[]) => Promise<Outcome<unknown>>;
}

export interface LoadResult extends LoadReport {
  readonly neutralised: readonly string[];
  readonly changedRows: readonly ChangedRows[];
}

type LoadArguments = Parameters<AppData['load']>;
type Load = (...request: LoadArguments) => Promise<Outcome<LoadResult>>;
type SteppedLoad = (steps: LoadSteps, ...request: LoadArguments) => Promise<Outcome<LoadResult>>;

/** Maps each plain `load` function to the one with steps. `after` is the same kind's `neutraliseAfterLoad`. */
const loads = new WeakMap<object, { readonly after: object; readonly load: SteppedLoad }>();

const accepting: LoadSteps['beforeExchange'] = async () => ok(null);

/** Builds an `AppData` from a kind whose `load` can also neutralise. `neutralisingLoadOf` finds that variant later. */
export function withNeutralisingLoad(kind: Omit<AppData, 'load'> & { readonly load: SteppedLoad }): AppData {
  const load: AppData['load'] = async (...request) => {
    const loaded = await kind.load({ neutralises: false, beforeExchange: accepting }, ...request);
    return loaded.ok ? ok({ parts: loaded.value.parts }) : loaded;
  };
  loads.set(load, { after: kind.neutraliseAfterLoad, load: kind.load });
  return { ...kind, load };
}

/**
 * Returns the load that also neutralises. Returns `undefined` if the program supplies its own `load` or
 * `neutraliseAfterLoad`, because those must then be called.
 */
export function neutralisingLoadOf(
  data: Record<'load' | 'neutraliseAfterLoad', object>,
  beforeExchange = accepting,
): Load | undefined {
  const registered = loads.get(data.load);
  if (registered?.after !== data.neutraliseAfterLoad) return undefined;
  return (...request) => registered.load({ neutralises: true, beforeExchange }, ...request);
}

export function steppedLoadOf(data: Record<'load', object>): SteppedLoad {
  const registered = loads.get(data.load);
  if (registered === undefined) throw new TypeError('only the kinds of this package load in steps');
  return registered.load;
}

export const neutralisedLines = (statements: readonly ChangedRows[]): readonly string[] =>
  statements.map(({ what, rows }) => `${what}: ${rows ?? 'an unknown number of'} rows`);

export const copyDiscarded = (slot: Slot, { code, reason }: Refusal): Outcome<never> =>
  refused(
    refusal('copy-not-neutralised', `The copy was deleted, and ${slot.name} keeps its own data. ${reason}`, {
      remedy: 'Correct neutralise in the places file, and copy again.',
      detail: { code, reason },
    }),
  );
