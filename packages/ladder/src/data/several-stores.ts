// The data of an application in several stores, such as a database and its uploads, as one `AppData`.
import { join } from 'node:path';
import { absent, type ChangedRows, type JsonObject, type Outcome, ok, refusal, refused, seen } from '@idunn/kernel';
import { type AppControl, standing } from './app-control.ts';
import type { AppData } from './app-data.ts';
import { type LoadResult, type LoadSteps, steppedLoadOf, withNeutralisingLoad } from './neutralising-load.ts';
import type { Part } from './report.ts';
import { makeDumpDirectory } from './tree.ts';
import { MAIN_STORE, type StoreMark } from './watermark.ts';

/** The directory of a dump that has one directory for each further store. */
export const FURTHER_STORES = 'stores';

/** The dump of the first store lies where that of a single store does. */
export const storeDirectory = (staging: string, name: string): string =>
  name === MAIN_STORE ? staging : join(staging, FURTHER_STORES, name);

export interface NamedStore {
  readonly name: string;
  /** One of this package's kinds. */
  readonly data: AppData;
  readonly isDatabase: boolean;
}

const NO_MARK: StoreMark = { mark: null, magnitude: null };

const partsOf = (store: string, parts: readonly Part[]): readonly Part[] =>
  parts.map((one) => ({ ...one, name: `${store}: ${one.name}` }));

export function severalStores(description: string, control: AppControl, named: readonly NamedStore[]): AppData {
  // Databases come first. A dump then has each file that its rows name, unless the file was deleted meanwhile. And in
  // a load, the exchange that a forgotten client can block comes while no store has changed yet.
  const stores = named.toSorted((a, b) => Number(b.isDatabase) - Number(a.isDatabase));
  return withNeutralisingLoad({
    describe: () => description,
    ...standing(control),

    async dump(slot, staging) {
      const [parts, marks, meta] = [[] as Part[], {} as Record<string, StoreMark>, {} as Record<string, JsonObject>];
      for (const { name, data } of stores) {
        const directory = storeDirectory(staging, name);
        await makeDumpDirectory(directory);
        const report = await data.dump(slot, directory);
        if (!report.ok) return report;
        parts.push(...partsOf(name, report.value.parts));
        marks[name] = report.value.watermark ?? NO_MARK;
        meta[name] = report.value.appMeta;
      }
      return ok({ parts, watermark: { ...NO_MARK, stores: marks }, appMeta: { stores: meta } });
    },

    load: (steps, ...request) => loadAll(stores, steps, request),

    async watermark(slot) {
      const marks: Record<string, StoreMark> = {};
      for (const { name, data } of stores) {
        const mark = await data.watermark(slot);
        if (mark.kind !== 'absent') marks[name] = mark.kind === 'seen' ? mark.value : NO_MARK;
      }
      return Object.keys(marks).length === 0 ? absent : seen({ ...NO_MARK, stores: marks });
    },

    async neutraliseAfterLoad(...request) {
      const done: string[] = [];
      for (const { data } of stores) {
        const lines = await data.neutraliseAfterLoad(...request);
        if (!lines.ok) return lines;
        done.push(...lines.value);
      }
      return ok(done);
    },
  });
}

/**
 * Prepares every store beside its data before the first is exchanged. So a copy that does not load, or cannot be
 * neutralised, changes no store. The last store's load holds those of the earlier ones.
 */
async function loadAll(
  stores: readonly NamedStore[],
  steps: LoadSteps,
  request: Parameters<AppData['load']>,
): Promise<Outcome<LoadResult>> {
  const [[clearance, slot, staging, token], replaced] = [request, new Map<string, LoadResult>()];
  async function loadUpTo(index: number, changed: readonly ChangedRows[]): Promise<Outcome<unknown>> {
    const store = stores[index];
    if (store === undefined) return steps.beforeExchange(changed);
    const ownSteps = {
      ...steps,
      beforeExchange: (own: readonly ChangedRows[]) => loadUpTo(index - 1, [...own, ...changed]),
    };
    const directory = storeDirectory(staging, store.name);
    const loaded = await steppedLoadOf(store.data)(ownSteps, clearance, slot, directory, token);
    if (loaded.ok) replaced.set(store.name, loaded.value);
    return loaded;
  }

  const loaded = await loadUpTo(stores.length - 1, []);
  if (!loaded.ok && replaced.size === 0) return loaded;
  if (!loaded.ok) {
    const names = [...replaced.keys()].join(', ');
    const state = `${slot.name} has the copy of ${names}, and its own data in the other stores.`;
    const reason = `${state} ${loaded.refusal.reason}`;
    const remedy = 'Remove the cause, and repeat the command.';
    return refused(refusal('ladder-operation-failed', reason, { remedy }));
  }
  return ok({
    parts: [...replaced].flatMap(([name, { parts }]) => partsOf(name, parts)),
    neutralised: [...replaced.values()].flatMap(({ neutralised }) => neutralised),
    changedRows: [...replaced.values()].flatMap(({ changedRows }) => changedRows),
  });
}
