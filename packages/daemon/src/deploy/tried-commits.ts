import type { EngineApi, EngineEvent } from '@idunn/authority';
import { type RecordReader, readRecord } from '../core/records.ts';

const RECENT_LIMIT = 256;

export interface TriedCommits {
  hear(event: EngineEvent): void;
  of(transaction: string): Promise<string | undefined>;
}

/** Remembers the commit of each running transaction, because a failed one names only the commit that still serves. */
export function triedCommits(store: RecordReader, engine: Pick<EngineApi, 'transaction'>): TriedCommits {
  const recent = new Map<string, Promise<string | undefined>>();
  const of = (id: string) => recent.get(id) ?? Promise.resolve(undefined);

  async function read(id: string): Promise<string | undefined> {
    const state = (await readRecord(store, 'transaction', id))?.state;
    if (state && 'plan' in state && state.plan)
      return (await readRecord(store, 'plan', state.plan))?.plan.source.commit;
    const view = await engine.transaction(id);
    const isUnderWay = view?.result === null && !['aborting', 'returning'].includes(state?.phase ?? '');
    return (isUnderWay && view.revision) || undefined;
  }

  return {
    of,
    hear(event) {
      if (event.event !== 'phase') return;
      const { transaction: id } = event;
      const known = of(id).then((commit) => commit ?? read(id));
      const [oldest = ''] = recent
        .set(
          id,
          known.catch(() => undefined),
        )
        .keys();
      if (recent.size > RECENT_LIMIT) recent.delete(oldest);
    },
  };
}
