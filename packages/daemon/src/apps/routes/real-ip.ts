// Decides whether the router sets `X-Real-IP` for a service. A service from before that feature may get the header from
// its own proxy, so only a new one has it by default. A record says which are new: an older version would refuse a
// binding with another key, and ignores the record.
import { admissionsOf, flipsOf, lastServed, type TargetRecord } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import { type RecordKind, type RecordStore, StoreFault } from '@idunn/kernel';
import { z } from 'zod';

const SCHEMA = 'idunn.real-ip/v1';

export const REAL_IP_KIND: RecordKind = {
  space: 'journal',
  kind: 'real-ip',
  versions: { [SCHEMA]: z.strictObject({ schema: z.literal(SCHEMA), target: z.string() }) },
};

export const hasNeverServed = (record: TargetRecord): boolean =>
  lastServed(record) === null && admissionsOf(record).length + flipsOf(record).length === 0;

/** Records the default for a service that has never served. */
export async function setsRealIp(
  store: Pick<RecordStore, 'get' | 'commit'>,
  record: TargetRecord,
  { target, route, region }: Binding,
): Promise<boolean> {
  if (route?.protocol !== 'http') return false;
  if (route.real_ip !== undefined) return route.real_ip;
  const key = { space: REAL_IP_KIND.space, kind: REAL_IP_KIND.kind, id: target };
  if ((await store.get(key)) !== null) return true;
  // An old service of a region has never served on most of its members.
  if (region !== undefined || !hasNeverServed(record)) return false;
  const result = await store.commit({ mutations: [{ key, expect: 'any', next: { schema: SCHEMA, target } }] });
  if (result.kind !== 'committed') throw new StoreFault('store-write-failed', `${key.kind}: ${result.kind}`);
  return true;
}
