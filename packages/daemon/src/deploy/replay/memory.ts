// Remembers what a version showed on its copy, for the time when it is the live one. The memory only avoids starts of
// the live version, and never blames a new one. So it is harmless that a restart of the daemon loses it.
import { isDeepStrictEqual } from 'node:util';
import type { ReplayedBuild, ReplayedBuilds } from '@idunn/authority';
import { lastingWay, lossesOf, patternOf, publicDocuments } from './rules/losses.ts';
import type { CopyObservations, Remembered } from './rules/rule.ts';

interface Entry {
  readonly build: Pick<ReplayedBuild, 'plan' | 'release'>;
  readonly remembered: Remembered;
}

export class PageMemory {
  /** By target: the last version that passed, and the live one, in case the former never goes live. */
  readonly #entries = new Map<string, readonly Entry[]>();

  recall(live: ReplayedBuild): Remembered | undefined {
    return this.#entryOf(live)?.remembered;
  }

  /** Call this only if the candidate has passed. It may differ from the live version in nothing but a secret. */
  keep({ candidate: { plan, release }, live }: ReplayedBuilds, observed: CopyObservations): void {
    const entry = { build: { plan, release }, remembered: rememberedOf(observed) };
    const ofLive = this.#entryOf(live);
    this.#entries.set(plan.target, ofLive ? [entry, ofLive] : [entry]);
  }

  #entryOf({ plan, release }: ReplayedBuild): Entry | undefined {
    return this.#entries.get(plan.target)?.find(({ build }) => isDeepStrictEqual(build, { plan, release }));
  }
}

export function rememberedOf(observed: Pick<CopyObservations, 'pages'>): Remembered {
  const documents = publicDocuments(observed);
  const losses = new Map([...lossesOf(documents)].map(([page, loss]) => [page, lastingWay(loss)]));
  const ways = [...Map.groupBy(documents, patternOf)].map(
    ([pattern, pages]) => [pattern, new Set(pages.flatMap((page) => losses.get(page) ?? []))] as const,
  );
  const missing = observed.pages.flatMap(({ candidate }) => candidate.assets?.missing ?? []);
  return { ways: new Map(ways), missingAssets: new Set(missing.map(({ path }) => path)) };
}
