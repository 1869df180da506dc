import { type Ids, type Outcome, ok, refusal, refused, type Shape } from '@idunn/kernel';
import { KEYS } from '../model/keys.ts';
import { regionSchema } from '../model/member.ts';
import { attemptWrite, readRecord, settleWrite, type WritePorts } from './write.ts';

/** How long a change is retried while the bucket's replies are lost or other writers win. */
const CHANGE_WITHIN_MS = 10_000;

export interface ChangePorts extends WritePorts {
  readonly ids: Ids;
}

export const unreachable = (because: string): Outcome<never> =>
  refused(refusal('bucket-unreachable', `The region's bucket did not answer: ${because}.`));

/**
 * Reads a record, writes the result of `change`, and retries if another writer was first. `change` returns the same
 * record if there is nothing to do. So a retry also succeeds when our write did land, and another writer replaced it at
 * once.
 */
export async function changeRecord<T extends { readonly write: string }>(
  ports: ChangePorts,
  key: string,
  schema: Shape<T>,
  change: (found: T | null) => Outcome<T>,
): Promise<Outcome<T>> {
  const untilMs = ports.clock.monotonicMs() + CHANGE_WITHIN_MS;
  while (ports.clock.monotonicMs() < untilMs) {
    const read = await readRecord(ports.bucket, key, schema);
    if (read.kind === 'unknown') return unreachable(read.because);
    const stored = read.kind === 'seen' ? read.value : null;
    const changed = change(stored?.record ?? null);
    if (!changed.ok || changed.value === stored?.record) return changed;

    const record = { ...changed.value, write: ports.ids.fresh('write') };
    const write = { key, schema, record, over: stored?.version ?? null };
    const result = await settleWrite(ports, write, untilMs - ports.clock.monotonicMs());
    if (result.kind === 'won') return ok(record);
    if (result.kind === 'unsettled') return unreachable(`${result.because}; the change of ${key} may still land`);
  }
  return unreachable(`others kept changing ${key}`);
}

/**
 * Bumps the version of the region's record after a member or an end record changed. Every daemon reads that record each
 * second, and lists the others only when it changes. A lost race is harmless, because the winning write has the same
 * effect. The periodic listing covers a failed write.
 */
export async function announceChange({ bucket, ids }: ChangePorts): Promise<void> {
  const read = await readRecord(bucket, KEYS.region, regionSchema);
  if (read.kind !== 'seen') return;
  const record = { ...read.value.record, write: ids.fresh('write') };
  await attemptWrite(bucket, { key: KEYS.region, schema: regionSchema, record, over: read.value.version });
}
