import {
  type BatchConditions,
  type Digest,
  type HistoryDraft,
  type Mutation,
  moment,
  type RecordKey,
  type RequiredRecord,
  StoreFault,
} from '@idunn/kernel';
import { firstRecord } from '../../decisions/revocation/change.ts';
import { subjectOf } from '../../decisions/revocation/gate.ts';
import type { DeployEvidence } from '../../decisions/steps/evidence.ts';
import type { MachineEvidence } from '../../model/machine-evidence.ts';
import type { FleetPorts } from '../../ports/engine-ports.ts';
import type { BarredBuilds, ReleaseRecord } from '../../records/release.ts';
import { askedEntry } from '../../records/requester.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { IncidentTracker } from '../incidents/incident-tracker.ts';
import { type Journal, put, unchanged, type Versioned } from '../journal.ts';
import type { Library } from '../library.ts';

/** The part of the engine's core that the `release` records need. */
export interface RevocationCore {
  readonly ports: FleetPorts;
  readonly journal: Journal;
  readonly library: Library;
  readonly incidents: IncidentTracker;
  readonly machines?: { of(target: string): { readonly evidence: MachineEvidence } | null };
  readonly stopped: boolean;
  fault(fault: unknown, target: string): void;
}

/** Delay before retrying a failed read of the store. */
const PAUSE_MS = 500;

/**
 * Keeps all `release` records in memory, so that no decision has to read one from the store. Each commit makes the
 * store check that the records it relies on are unchanged.
 */
export class ReleaseRegistry {
  readonly #core: RevocationCore;
  readonly #held = new Map<Digest, Versioned<ReleaseRecord>>();
  readonly #onChange: (build: Digest) => void;
  /** Replaced by a new object on each change, so that an actor can detect stale evidence by identity. */
  barred: BarredBuilds | undefined;

  constructor(core: RevocationCore, onChange: (build: Digest) => void) {
    this.#core = core;
    this.#onChange = onChange;
  }

  /**
   * Loads the records, and reapplies from their copies any revocations that the store has lost. Runs before any actor
   * decides.
   */
  async load(): Promise<void> {
    const { journal, ports } = this.#core;
    const all = await journal.all('release');
    for (const stored of all) this.#held.set(stored.value.build, stored);
    const barred = all.filter(({ value }) => value.state !== 'admitted').map(({ value }) => [value.build, value]);
    this.barred = barred.length === 0 ? undefined : Object.fromEntries(barred);

    const copies = (await ports.revocations?.list()) ?? [];
    for (const copy of copies.filter(({ build }) => this.barred?.[build]?.state !== 'revoked')) {
      const isWritten = await this.write(copy, { recovered: true });
      if (!isWritten) throw new StoreFault('store-write-failed', `the revocation of ${copy.build} met a conflict`);
    }
    const copied = new Set(copies.map(({ build }) => build));
    for (const { build } of Object.values(this.barred ?? {})) if (!copied.has(build)) await this.copy(build);
  }

  get(build: Digest): Versioned<ReleaseRecord> | null {
    return this.#held.get(build) ?? null;
  }

  builds(): readonly Digest[] {
    return [...this.#held.keys()];
  }

  /** The `requires` entry for a commit that grants something to the build (I13). */
  required(build: Digest): RequiredRecord {
    return unchanged('release', build, this.get(build));
  }

  /**
   * The requirements of a commit that moves a transaction from `before` to `after`. A build's first such commit creates
   * its record.
   */
  termsOf(before: TransactionRecord, after: TransactionRecord, e: DeployEvidence) {
    const [from, to] = [subjectOf(before), subjectOf(after)];
    const builds = new Set([from?.build, to?.build].filter((build) => build !== undefined));
    const plan = to === null || this.#held.has(to.build) ? undefined : (e.plans[to.plan] ?? e.site?.plans[to.plan]);
    const first = to === null || plan === undefined ? [] : [firstRecord(to.build, plan, after, e.now)];
    return { requires: [...builds].map((build) => this.required(build)), first, creations: first.map(creation) };
  }

  /** Caches records that were just written. Their generations are the last entries of `generations`. */
  created(records: readonly ReleaseRecord[], generations: readonly number[]): void {
    for (const [index, value] of records.entries()) {
      this.#take(value.build, { value, generation: generations.at(index - records.length) ?? 0 });
    }
  }

  /**
   * Creates the records of builds that were sealed outside a deployment, or by an Idunn version without such records.
   */
  async add(builds: readonly { readonly build: Digest; readonly plan: Digest }[]): Promise<void> {
    const { library, journal, ports } = this.#core;
    const addRecord = async ({ build, plan: digest }: (typeof builds)[number]): Promise<void> => {
      const plan = await library.anyPlan(digest);
      if (plan === null) return;
      await journal.commit([creation(firstRecord(build, plan, IDUNN, moment(ports.clock)))], []);
      await this.reread(build);
    };
    const missing = [
      ...new Map(builds.filter(({ build }) => !this.#held.has(build)).map((b) => [b.build, b])).values(),
    ];
    for (let from = 0; from < missing.length && !this.#core.stopped; from += ADDS_AT_ONCE) {
      await Promise.all(missing.slice(from, from + ADDS_AT_ONCE).map(addRecord));
    }
  }

  /** Writes the record and its history entry in one commit. Returns `false` on a conflict. */
  async write(record: ReleaseRecord, options: WriteOptions = {}): Promise<boolean> {
    const { journal, ports } = this.#core;
    const { build } = record;
    const mutation = put('release', build, record, this.get(build)?.generation ?? 'absent');
    try {
      const result = await journal.commit([mutation], this.#historyOf(record, options), options.conditions);
      if (result.kind === 'committed') this.created([record], result.generations);
      else await this.reread(build);
      return result.kind === 'committed';
    } catch (fault) {
      ports.timers.after(0, () => this.#recover(build));
      throw fault;
    } finally {
      await this.copy(build);
    }
  }

  /** Called after a commit conflict. Reloads the conflicting record if it belongs to a build. */
  async conflicted({ kind, id }: RecordKey): Promise<void> {
    if (kind === 'release') await this.reread(id as Digest);
  }

  async reread(build: Digest): Promise<void> {
    const stored = await this.#core.journal.read('release', build);
    if (stored !== null) this.#take(build, stored);
  }

  /** Reloads the record, because a commit whose reply was lost may have succeeded. */
  #recover(build: Digest): void {
    if (this.#core.stopped) return;
    this.reread(build).catch(() => this.#core.ports.timers.after(PAUSE_MS, () => this.#recover(build)));
  }

  /**
   * Copies a revocation to a place outside the store. The revocation is valid without the copy, so a failure is only
   * reported. A repeated command or the next start tries again.
   */
  async copy(build: Digest): Promise<void> {
    const record = this.get(build)?.value;
    if (record?.state !== 'revoked') return;
    await this.#core.ports.revocations?.keep(record).catch((fault) => this.#core.fault(fault, record.sealedFor));
  }

  #take(build: Digest, stored: Versioned<ReleaseRecord>): void {
    if (stored.generation <= (this.get(build)?.generation ?? 0)) return;
    this.#held.set(build, stored);
    const { [build]: before, ...others } = this.barred ?? {};
    if (before === undefined && stored.value.state === 'admitted') return;
    const barred = stored.value.state === 'admitted' ? others : { ...others, [build]: stored.value };
    this.barred = Object.keys(barred).length === 0 ? undefined : barred;
    this.#onChange(build);
  }

  #historyOf(record: ReleaseRecord, { targets = [], recovered }: WriteOptions): readonly HistoryDraft[] {
    const { build, source, state, replacing } = record;
    const kind = `release.${replacing === undefined ? state : replacing.failure ? 'not-replaced' : 'replacing'}`;
    const body = { build, commit: source.commit, ...(recovered && { recovered }) };
    const atMs = this.#core.ports.clock.wallMs();
    const subjects = [...new Set([record.sealedFor, ...targets])].slice(0, SUBJECT_LIMIT);
    return subjects.map((subject) => askedEntry(record, { kind, subject, atMs, body }));
  }
}

interface WriteOptions {
  /** The targets whose history gets the entry. */
  readonly targets?: readonly string[];
  readonly conditions?: BatchConditions;
  /** True if the record was recovered from its copy outside the store. */
  readonly recovered?: true;
}

const IDUNN = { actor: 'idunn', tenant: 'local' } as const;
/** Number of concurrent commits, which share one disk sync. */
const ADDS_AT_ONCE = 64;
/** When an operator revokes, retires or admits a build, at most this many targets get a history entry. */
const SUBJECT_LIMIT = 256;

const creation = (record: ReleaseRecord): Mutation => put('release', record.build, record, 'absent');
