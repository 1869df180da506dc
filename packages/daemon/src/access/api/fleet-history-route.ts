import { askedEntry, WHOLE_FLEET } from '@idunn/authority';
import { type Clock, type JsonObject, ok, type RecordStore, StoreFault } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from './deps.ts';
import { serving } from './serve.ts';

/** How many recent history entries are searched to detect an upgrade that is reported twice. */
const RECENT_ENTRIES = 100;

/** `POST /v1/fleet/maintenance`: adds a history entry for work that the CLI did without the daemon. */
export function maintenanceRoute(
  server: FastifyInstance,
  parts: Pick<ApiParts, 'requester'>,
  store: Pick<RecordStore, 'history' | 'commit'>,
  clock: Clock,
): void {
  const serve = serving(server, parts);
  serve('recordMaintenance', {}, async ({ body: { kind, ...body }, by }) => {
    const recent = await store.history({ subject: WHOLE_FLEET, limit: RECENT_ENTRIES, newestFirst: true });
    const isRepeat =
      'upgrade' in body &&
      recent.some((one) => one.kind === kind && (one.body as JsonObject)['upgrade'] === body.upgrade);
    if (!isRepeat) {
      const entry = askedEntry(await by(), {
        kind,
        subject: WHOLE_FLEET,
        atMs: clock.wallMs(),
        body,
      });
      const result = await store.commit({ mutations: [], history: [entry] });
      if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `${kind}: ${result.kind}`);
    }
    return ok({ recorded: true });
  });
}
