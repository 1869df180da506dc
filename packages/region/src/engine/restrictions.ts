import { recordsOf } from '@idunn/authority';
import { type Digest, digestBytes, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { mergeRestriction } from '../decisions/restrictions.ts';
import { KEYS } from '../model/keys.ts';
import {
  AGREED_KIND,
  type AgreedRestriction,
  type RestrictionState,
  restrictionsSchema,
  type SharedRestrictions,
} from '../model/restrictions.ts';
import type { RegionPorts } from '../ports/region.ts';
import type { OwnEntry, RestrictedStep, RestrictionsRead } from '../ports/restrictions.ts';
import { announceChange } from './change.ts';
import { type RegionLoop, regionLoop } from './members/loop.ts';
import { attemptWrite, readRecord } from './write.ts';

const LOOK_EVERY_MS = 1_000;
/** The bucket is read when the region's record changes, and this often in case a writer died before changing that. */
const READ_EVERY_MS = 60_000;
/** How often one round starts again after another member's write came first. */
const SEND_ATTEMPTS = 3;
/** One lost request, or a file that is being edited, is no incident. */
const PROBLEM_AFTER_ROUNDS = 10;

type Ports = Pick<RegionPorts, 'clock' | 'timers' | 'ids' | 'store' | 'bucket' | 'restrictions'>;

const unshared = (reason: string): Refusal => refusal('restrictions-unshared', reason);
const refuseUnread = (because: string): Outcome<never> =>
  refused(unshared(`The region's revocations, freezes and policies cannot be read: ${because}.`));

/**
 * Keeps this machine's revocations, freezes and policies equal to the bucket's. The engine obeys only its own copy, so
 * a restart needs no bucket (I9). That copy is also the durable intent of a change that has not been sent (I6).
 */
export class RestrictionSync {
  readonly loop: RegionLoop;
  readonly #ports: Ports;
  readonly #self: string;
  readonly #hint: () => string | undefined;
  #agreed: Map<string, AgreedRestriction> | null = null;
  /** The `origin` of the bucket's record, as last read or sent. Empty while there is no record. */
  #origin = '';
  #copy: { shared: SharedRestrictions; version: string | null; hint: string | undefined; atMs: number } | null = null;
  #last: Outcome<RestrictionsRead> | null = null;
  #mustRead = false;
  #adoptions = 0;
  #troubledRounds = 0;

  /** `hint` changes whenever the region's record does. */
  constructor(ports: Ports, self: string, hint: () => string | undefined) {
    this.#ports = ports;
    this.#self = self;
    this.#hint = hint;
    this.loop = regionLoop(ports.timers, async () => {
      this.#last = await this.#round(SEND_ATTEMPTS).catch((fault: unknown) => refuseUnread(String(fault)));
      this.#troubledRounds = this.#problems().length === 0 ? 0 : this.#troubledRounds + 1;
      return LOOK_EVERY_MS;
    });
  }

  /** Exchanges changes with the bucket, in a round that begins after this call. */
  async sync(): Promise<Outcome<RestrictionsRead>> {
    this.#mustRead = true;
    await this.loop.run();
    return this.#last ?? refuseUnread('the daemon is stopping');
  }

  /** Why this machine may not take or deploy a service, or `null`. It first reads the bucket's restrictions (R11). */
  async whyNot(step: RestrictedStep, service: string): Promise<Refusal | null> {
    const adoptionsBefore = this.#adoptions;
    const read = await this.sync();
    if (!read.ok) return read.refusal;
    // The deployment passed its checks under the old restrictions. Refuse, so that it repeats them and asks again.
    if (step === 'deploy' && this.#adoptions !== adoptionsBefore)
      return unshared('A revocation, freeze or policy has just changed.');
    return this.#ports.restrictions.whyNot(step, service, read.value);
  }

  lastingProblems(): readonly Refusal[] {
    return this.#troubledRounds < PROBLEM_AFTER_ROUNDS ? [] : this.#problems();
  }

  #problems(): readonly Refusal[] {
    if (this.#last === null) return [];
    return this.#last.ok
      ? [...this.#last.value.behind.values(), this.#last.value.unsent ?? []].flat()
      : [this.#last.refusal];
  }

  async #round(attempts: number): Promise<Outcome<RestrictionsRead>> {
    const { bucket, clock, ids, restrictions } = this.#ports;
    const [hint, atMs] = [this.#hint(), clock.monotonicMs()];
    if (this.#mustRead || this.#copy === null || this.#copy.hint !== hint || atMs - this.#copy.atMs >= READ_EVERY_MS) {
      [this.#mustRead, this.#copy] = [false, null];
      const read = await readRecord(bucket, KEYS.restrictions, restrictionsSchema);
      if (read.kind === 'unknown') return refuseUnread(read.because);
      const stored = read.kind === 'seen' ? read.value : null;
      this.#origin = stored === null ? '' : originOf(stored.record);
      this.#copy = { shared: stored?.record.entries ?? {}, version: stored?.version ?? null, hint, atMs };
    }

    const { shared, version } = this.#copy;
    const { behind, changes } = await this.#merge(await restrictions.read(shared), shared);
    if (changes.size === 0) return ok({ shared, behind, unsent: null });

    this.#copy = null;
    const entries = { ...shared, ...Object.fromEntries(changes) };
    const [key, write] = [KEYS.restrictions, ids.fresh('write')];
    this.#origin ||= write;
    const record = { schema: 'idunn.restrictions/v1', write, origin: this.#origin, entries } as const;
    const sent = await attemptWrite(bucket, { key, schema: restrictionsSchema, record, over: version });
    if (sent.kind === 'lost' && attempts > 1) return this.#round(attempts - 1);
    if (sent.kind !== 'won') {
      const because = sent.kind === 'lost' ? 'other machines kept writing' : sent.because;
      const unsent = unshared(`A revocation, freeze or policy is not in the bucket yet: ${because}.`);
      return ok({ shared, behind, unsent });
    }
    for (const [name, { text }] of changes) await this.#agree(name, text);
    await announceChange(this.#ports);
    return ok({ shared: entries, behind, unsent: null });
  }

  /** Adopts other members' changes. Returns this member's own `changes`, and in `behind` the entries that failed. */
  async #merge(localEntries: readonly OwnEntry[], shared: SharedRestrictions) {
    const { store } = this.#ports;
    const [behind, changes] = [new Map<string, Refusal>(), new Map<string, RestrictionState>()];
    this.#agreed ??= new Map(
      (await recordsOf(store, AGREED_KIND, null)).map(({ key, value }) => [key.id, value as AgreedRestriction]),
    );

    for (const entry of localEntries) {
      const { name, label = name, found } = entry;
      const [local, inBucket] = [found.kind === 'seen' ? found.value : null, shared[name] ?? null];
      const merge = mergeRestriction(local, inBucket, this.#agreedOn(name));
      let why: Refusal | null = null;
      if (found.kind === 'unknown') why = unshared(`${this.#self} cannot read ${label}: ${found.because}`);
      else if (merge === 'conflict')
        why = refusal('policy-conflict', `${label} on ${this.#self} differs from the region's.`);
      else if (merge === 'adopt' && inBucket !== null) why = await this.#adopt(entry, inBucket.text);
      else if (merge === 'send' && local !== null) changes.set(name, local);
      else if (local !== null) await this.#agree(name, local.text);
      if (why !== null) behind.set(name, why);
    }
    return { behind, changes };
  }

  async #adopt(entry: OwnEntry, text: string): Promise<Refusal | null> {
    const result = await entry.replace(text).catch(String);
    if (result !== true)
      return unshared(`${this.#self} cannot update ${entry.label ?? entry.name}: ${result || 'it is being changed'}.`);
    this.#adoptions += 1;
    await this.#agree(entry.name, text);
    return null;
  }

  /**
   * The digest that this machine and the bucket last agreed on. It counts only for the same `origin`, because a deleted
   * record may have been created again by a member that is behind.
   */
  #agreedOn(name: string): Digest | null {
    const agreed = this.#agreed?.get(name);
    return agreed !== undefined && originOf(agreed) === this.#origin ? agreed.digest : null;
  }

  /**
   * Stores that this machine and the bucket agree on a text. If the commit fails, the next round repeats it. Without
   * such a record, the stricter side wins any difference.
   */
  async #agree(name: string, text: string): Promise<void> {
    const next = { schema: 'idunn.restriction-agreed/v1', origin: this.#origin, digest: digestBytes(text) } as const;
    if (this.#agreedOn(name) === next.digest) return;
    const key = { space: AGREED_KIND.space, kind: AGREED_KIND.kind, id: name };
    const result = await this.#ports.store.commit({ mutations: [{ key, expect: 'any', next }] }).catch(() => null);
    if (result?.kind === 'committed') this.#agreed?.set(name, next);
  }
}

const originOf = ({ origin = 'unnamed' }: { readonly origin?: string }): string => origin;
