import { recordsOf } from '@idunn/authority';
import type { ApiParts } from '../../access/api/deps.ts';
import type { Previews } from './api.ts';
import type { PreviewDeps } from './deps.ts';
import { PREVIEW_KIND } from './record.ts';

/** The daemon's lazily loaded handle on the previews, which are temporary deployments of branches. */
export interface PreviewSlot {
  /** Loads the previews' code on the first call. */
  readonly previews: () => Promise<Previews>;
  /** Begins to check the origin of each service whose binding allows previews, and resumes the stored previews. */
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** Loads the code of previews only once a binding, a record or a call needs it. */
export function previewSlot({ context, drivers }: Omit<PreviewDeps, 'parts'>, parts: () => ApiParts): PreviewSlot {
  const { fleet, store } = context;
  let loaded: Promise<Previews> | null = null;
  const previews = (): Promise<Previews> =>
    (loaded ??= import('./previews.ts').then(({ openPreviews }) => openPreviews({ context, drivers, parts: parts() })));
  /** Has the service's Git origin checked for branches that need a preview, now and then regularly. */
  const look = (service: string): void =>
    void previews().then(
      (all) => all.look(service),
      (err: unknown) => context.log.error({ part: 'previews', err }, 'the previews could not be read'),
    );

  /** The digest of each binding that allows previews, or `null` before the start. */
  let known: ReadonlyMap<string, string> | null = null;
  /** Checks the origin of each service whose binding has changed, if it allows previews now or did so before. */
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
      // A hint from the forge, such as GitHub, says that the service's repository may have changed.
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
