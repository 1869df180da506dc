// A load that neutralises its copy before it replaces anything. So no failure or crash leaves real data in a slot.
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import type { Slot } from '../ladder/model.ts';
import type { AppData } from './app-data.ts';
import type { LoadReport } from './report.ts';

type LoadArguments = Parameters<AppData['load']>;
type LoadResult = Promise<Outcome<LoadReport & { readonly neutralised: readonly string[] }>>;
type Load = (...request: LoadArguments) => LoadResult;

/** Maps each plain `load` function to its neutralising variant. `after` is the same kind's `neutraliseAfterLoad`. */
const loads = new WeakMap<object, { readonly after: object; readonly load: Load }>();

/** Builds an `AppData` from a kind whose `load` can also neutralise. `neutralisingLoadOf` finds that variant later. */
export function withNeutralisingLoad(
  kind: Omit<AppData, 'load'> & { load(neutralises: boolean, ...request: LoadArguments): LoadResult },
): AppData {
  const load: AppData['load'] = async (...request) => {
    const loaded = await kind.load(false, ...request);
    return loaded.ok ? ok({ parts: loaded.value.parts }) : loaded;
  };
  loads.set(load, { after: kind.neutraliseAfterLoad, load: (...request) => kind.load(true, ...request) });
  return { ...kind, load };
}

/**
 * Returns the load that also neutralises. Returns `undefined` if the program supplies its own `load` or
 * `neutraliseAfterLoad`, because those must then be called.
 */
export function neutralisingLoadOf(data: Record<'load' | 'neutraliseAfterLoad', object>): Load | undefined {
  const registered = loads.get(data.load);
  return registered?.after === data.neutraliseAfterLoad ? registered.load : undefined;
}

export const copyDiscarded = (slot: Slot, { code, reason }: Refusal): Outcome<never> =>
  refused(
    refusal('copy-not-neutralised', `The copy was deleted, and ${slot.name} keeps its own data. ${reason}`, {
      remedy: 'Correct neutralise in the places file, and copy again.',
      detail: { code, reason },
    }),
  );
