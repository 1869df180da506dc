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
        if (settled && this.#matched.get(service) !== stamp) await this.#match(service, stamp);
      }
      return LOOK_EVERY_MS;
    });
  }

  note(service: string, id: string): Promise<Outcome<'noted'>> {
    return this.#turns.take(service, async () => {
      const asked = { id, member: this.#self };
      const { given, unsent } = await this.#known(service);
      const why = whyRepeated(service, [...given, ...unsent], asked);
      if (why !== null) return refused(why);
      const sent = await within(this.#ports.timers, BUCKET_WITHIN_MS, this.#send(service, unsent, asked));
      if (sent !== 'late' && sent.ok) {
        await this.#keep(service, sent.value, []);
        return ok('noted');
      }
      if (sent !== 'late' && sent.refusal.code === 'operation-unknown') return sent;
      this.#matched.delete(service);
      const isKept = await this.#keep(service, given, withOperations(unsent, [asked]));
      return isKept ? ok('noted') : refused(refusal('store-fault', `The command ${id} was not stored.`));
    });
  }

  /** Sends what is unsent, and copies the bucket's record. A command does not wait for these requests. */
  async #match(service: string, stamp: number): Promise<void> {
    const before = await this.#known(service);
    const shared = await (before.unsent.length > 0 ? this.#send(service, before.unsent) : this.#read(service));
    if (!shared.ok) return;
    await this.#turns.take(service, async () => {
      const now = await this.#known(service);
      if (JSON.stringify(now) !== JSON.stringify(before)) return;
      const isEmpty = shared.value.length === 0;
      if (isEmpty || (await this.#keep(service, shared.value, []))) this.#matched.set(service, stamp);
    });
  }

  async #read(service: string): Promise<Outcome<Given>> {
    const read = await readRecord(this.#ports.bucket, KEYS.operationsOf(service), operationsSchema);
    return read.kind === 'unknown'
      ? unreachable(read.because)
      : ok(read.kind === 'seen' ? read.value.record.given : []);
  }

  async #send(service: string, unsent: Given, asked?: GivenOperation): Promise<Outcome<Given>> {
    const changed = await changeRecord(this.#ports, KEYS.operationsOf(service), operationsSchema, (found) => {
      const before = withOperations(found?.given ?? [], unsent);
      const why = asked === undefined ? null : whyRepeated(service, before, asked);
      if (why !== null) return refused(why);
      const given = withOperations(before, asked === undefined ? [] : [asked]);
      return ok(given === found?.given ? found : ({ schema: 'idunn.operations/v1', write: '', given } as const));
    });
    return changed.ok ? ok(changed.value.given) : changed;
  }

  async #known(service: string): Promise<KnownOperations> {
    const stored = await this.#ports.store.get(keyOf(service));
    return (stored?.value as KnownOperations | undefined) ?? { schema: SCHEMA, given: [], unsent: [] };
  }

  async #keep(service: string, given: Given, unsent: Given): Promise<boolean> {
    const mutation = { key: keyOf(service), expect: 'any', next: { schema: SCHEMA, given, unsent } } as const;
    return (await this.#ports.store.commit({ mutations: [mutation] }).catch(() => null))?.kind === 'committed';
  }
}
