import { type Outcome, ok, type RecordKey, refusal, refused, Turns, within } from '@idunn/kernel';
import { whyRepeated, withOperations } from '../decisions/operations.ts';
import type { Claim } from '../model/claim.ts';
import { KEYS } from '../model/keys.ts';
import { type GivenOperation, type KnownOperations, OPERATIONS_KIND, operationsSchema } from '../model/operations.ts';
import type { RegionPorts } from '../ports/region.ts';
import { changeRecord, unreachable } from './change.ts';
import { type RegionLoop, regionLoop } from './members/loop.ts';
import { readRecord } from './write.ts';

const LOOK_EVERY_MS = 1_000;
/** A bucket that does not answer delays a command by this much. `idunn down` must work without it. */
const BUCKET_WITHIN_MS = 2_000;
const SCHEMA = 'idunn.known-operations/v1';

type Ports = Pick<RegionPorts, 'clock' | 'timers' | 'ids' | 'store' | 'bucket'>;
type Given = readonly GivenOperation[];

const keyOf = (id: string): RecordKey => ({ space: OPERATIONS_KIND.space, kind: OPERATIONS_KIND.kind, id });

/**
 * Records in the bucket which commands this machine was given. A service's later home can then recognize a repeated
 * command, even while this machine is down.
 */
export class OperationLog {
  readonly loop: RegionLoop;
  readonly #ports: Ports;
  readonly #self: string;
  readonly #turns = new Turns();
  /** By service: the stamp under which this machine's copy last matched the bucket. */
  readonly #matched = new Map<string, number>();

  constructor(ports: Ports, self: string, claims: () => readonly Claim[]) {
    this.#ports = ports;
    this.#self = self;
    this.loop = regionLoop(ports.timers, async () => {
      // The local copy is needed only while the bucket is unreachable, so updating it can wait until a move is over.
      for (const { service, stamp, settled } of claims()) {
        if (settled && this.#matched.get(service) !== stamp) await this.#syncWithBucket(service, stamp);
      }
      return LOOK_EVERY_MS;
    });
  }

  /** Records a command's id, or refuses the command as a repeat. */
  note(service: string, id: string): Promise<Outcome<'noted'>> {
    return this.#turns.take(service, async () => {
      const operation = { id, member: this.#self };
      const { given, unsent } = await this.#readLocal(service);
      const why = whyRepeated(service, [...given, ...unsent], operation);
      if (why !== null) return refused(why);

      const sent = await within(this.#ports.timers, BUCKET_WITHIN_MS, this.#send(service, unsent, operation));
      if (sent !== 'late' && sent.ok) {
        await this.#storeLocal(service, sent.value, []);
        return ok('noted');
      }
      if (sent !== 'late' && sent.refusal.code === 'operation-unknown') return sent;

      // The bucket did not confirm the write. Store the command locally, and let the loop send it later.
      this.#matched.delete(service);
      const isStored = await this.#storeLocal(service, given, withOperations(unsent, [operation]));
      return isStored ? ok('noted') : refused(refusal('store-fault', `The command ${id} was not stored.`));
    });
  }

  /** Sends what is unsent, and copies the bucket's record. A command does not wait for these requests. */
  async #syncWithBucket(service: string, stamp: number): Promise<void> {
    const before = await this.#readLocal(service);
    const inBucket = await (before.unsent.length > 0 ? this.#send(service, before.unsent) : this.#read(service));
    if (!inBucket.ok) return;
    await this.#turns.take(service, async () => {
      const now = await this.#readLocal(service);
      // A command changed the local copy in the meantime. Do not overwrite it: a later round tries again.
      if (JSON.stringify(now) !== JSON.stringify(before)) return;
      const isEmpty = inBucket.value.length === 0;
      if (isEmpty || (await this.#storeLocal(service, inBucket.value, []))) this.#matched.set(service, stamp);
    });
  }

  async #read(service: string): Promise<Outcome<Given>> {
    const read = await readRecord(this.#ports.bucket, KEYS.operationsOf(service), operationsSchema);
    return read.kind === 'unknown'
      ? unreachable(read.because)
      : ok(read.kind === 'seen' ? read.value.record.given : []);
  }

  async #send(service: string, unsent: Given, operation?: GivenOperation): Promise<Outcome<Given>> {
    const changed = await changeRecord(this.#ports, KEYS.operationsOf(service), operationsSchema, (stored) => {
      const before = withOperations(stored?.given ?? [], unsent);
      const why = operation === undefined ? null : whyRepeated(service, before, operation);
      if (why !== null) return refused(why);
      const given = withOperations(before, operation === undefined ? [] : [operation]);
      return ok(given === stored?.given ? stored : ({ schema: 'idunn.operations/v1', write: '', given } as const));
    });
    return changed.ok ? ok(changed.value.given) : changed;
  }

  async #readLocal(service: string): Promise<KnownOperations> {
    const stored = await this.#ports.store.get(keyOf(service));
    return (stored?.value as KnownOperations | undefined) ?? { schema: SCHEMA, given: [], unsent: [] };
  }

  async #storeLocal(service: string, given: Given, unsent: Given): Promise<boolean> {
    const mutation = { key: keyOf(service), expect: 'any', next: { schema: SCHEMA, given, unsent } } as const;
    return (await this.#ports.store.commit({ mutations: [mutation] }).catch(() => null))?.kind === 'committed';
  }
}
