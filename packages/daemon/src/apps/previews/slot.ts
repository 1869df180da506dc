import { recordsOf } from '@idunn/authority';
import type { ApiParts } from '../../access/api/deps.ts';
import type { Previews } from './api.ts';
import type { PreviewDeps } from './deps.ts';
import { PREVIEW_KIND } from './record.ts';

export interface PreviewSlot {
  readonly previews: () => Promise<Previews>;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** Loads the code of previews only once a binding, a record or a call needs it. */
export function previewSlot({ context, drivers }: Omit<PreviewDeps, 'parts'>, parts: () => ApiParts): PreviewSlot {
  const { fleet, store } = context;
  let loaded: Promise<Previews> | null = null;
  const previews = (): Promise<Previews> =>
    (loaded ??= import('./previews.ts').then(({ openPreviews }) => openPreviews({ context, drivers, parts: parts() })));
  const look = (service: string): void =>
    void previews().then(
      (all) => all.look(service),
      (err: unknown) => context.log.error({ part: 'previews', err }, 'the previews could not be read'),
    );

  /** The digest of each binding that allows previews, or `null` before the start. */
  let known: ReadonlyMap<string, string> | null = null;
  function lookAtChanged(): void {
    const before = known;
    if (before === null) return;
    const allowing = [...fleet.last.fleet.bindings].filter(([, { binding }]) => binding.previews !== undefined);
    known = new Map(allowing.map(([target, { digest }]) => [target, digest]));
    for (const service of new Set([...before.keys(), ...known.keys()]))
      if (before.get(service) !== known.get(service)) look(service);
  }
  let lastRead = fleet.last;
  fleet.afterRead(async () => {
    if (lastRead !== fleet.last) lookAtChanged();
    lastRead = fleet.last;
  });
  return {
    previews,
    async start() {
      parts().forge?.onHint((service) => known?.has(service) && look(service));
      known = new Map();
      lookAtChanged();
      if ((await recordsOf(store, PREVIEW_KIND, null)).length > 0) await previews();
    },
    async stop() {
      known = null;
      (await loaded?.catch(() => null))?.stop();
    },
  };
}
