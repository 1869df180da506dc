import type { AnyPlan, Plan } from '@idunn/config';
import type { Digest } from '@idunn/kernel';
import type { SealedIncarnationRecord } from '../records/content.ts';
import type { Admission, TargetRecord } from '../records/target.ts';
import type { TransactionRecord } from '../records/transaction.ts';
import type { Journal } from './journal.ts';

/** Each cache holds this many entries, plus one for each target. Plans and incarnations never change. */
const LIBRARY_LIMIT = 4_096;

/** Caches plans and incarnations. They are addressed by their content, so each has to be read only once. */
export class Library {
  readonly #journal: Journal;
  readonly #adapt: (plan: Plan) => Plan;
  readonly #targets: () => number;
  readonly #plans = new Map<Digest, AnyPlan>();
  /** Reads in flight. At engine startup, several callers request the same plan at once. */
  readonly #reading = new Map<Digest, Promise<AnyPlan | null>>();
  readonly #incarnations = new Map<string, SealedIncarnationRecord>();
  /** Keyed by the transaction state object. Records are immutable, so a changed record has a new key. */
  readonly #loaded = new WeakMap<
    object,
    Pick<TargetRecord, 'admitted' | 'stranded'> & { readonly loadedPlans: LoadedPlans }
  >();

  /**
   * `adapt` changes each service's plan as it is loaded. The further replicas use it to drop the lease from their
   * plans.
   */
  constructor(journal: Journal, adapt = (plan: Plan): Plan => plan, targets = (): number => 0) {
    this.#targets = targets;
    this.#adapt = adapt;
    this.#journal = journal;
  }

  /** A service's plan, if it is cached. */
  currentPlan(digest: Digest): Plan | null {
    return asServicePlan(this.#plans.get(digest) ?? null);
  }

  /** Whether the plan is cached, and is that of a static release. */
  isStatic(digest: Digest): boolean {
    return this.#plans.has(digest) && this.currentPlan(digest) === null;
  }

  /** A service's plan. `null` if the plan is not recorded, or belongs to a static release. */
  async plan(digest: Digest): Promise<Plan | null> {
    return this.currentPlan(digest) ?? asServicePlan(await this.anyPlan(digest));
  }

  async anyPlan(digest: Digest): Promise<AnyPlan | null> {
    const cached = this.#plans.get(digest);
    if (cached !== undefined) return cached;
    const reading = this.#reading.get(digest) ?? this.#read(digest).finally(() => this.#reading.delete(digest));
    this.#reading.set(digest, reading);
    return reading;
  }

  async #read(digest: Digest): Promise<AnyPlan | null> {
    const read = await this.#journal.read('plan', digest);
    if (read === null) return null;
    const service = asServicePlan(read.value.plan);
    const plan = service === null ? read.value.plan : this.#adapt(service);
    remember(this.#plans, digest, plan, this.#targets());
    return plan;
  }

  async incarnation(key: string): Promise<SealedIncarnationRecord | null> {
    const cached = this.#incarnations.get(key);
    if (cached !== undefined) return cached;
    const read = await this.#journal.read('incarnation', key);
    if (read === null) return null;
    remember(this.#incarnations, key, read.value, this.#targets());
    return read.value;
  }

  /** The cached documents that these records name, or `null` if a record has changed since the lookup. */
  cachedPlans({ state }: TransactionRecord, { admitted, stranded }: TargetRecord): LoadedPlans | null {
    const cached = this.#loaded.get(state);
    return cached?.admitted === admitted && cached.stranded === stranded ? cached.loadedPlans : null;
  }

  async loadedPlans({ state, request }: TransactionRecord, target: TargetRecord): Promise<LoadedPlans> {
    const { admitted, stranded, admissions, down } = target;
    const isChoosing = request.kind === 'rollback' && state.phase === 'planned';
    // A stop needs the plan that served last, to know whether containers may have been left running. A rehearsal
    // compares the new build with it.
    const last = (state.phase === 'stopping' || (state.phase === 'sealed' && request.kind === 'up')) && down?.last;
    const waiting = request.kind === 'up' && request.goLive && state.phase === 'planned' && target.waiting?.subject;
    const named = await this.#fill([state, admitted, stranded, last, isChoosing && admissions, waiting]);
    const repeated = repeatedPlans(admissions ?? []).map((plan) => ({ plan }));
    const loadedPlans = repeated.length === 0 ? named : { ...named, retainedPlans: (await this.#fill(repeated)).plans };
    if (loadedPlans.whole) this.#loaded.set(state, { admitted, stranded, loadedPlans });
    return loadedPlans;
  }

  async #fill(roots: readonly unknown[]): Promise<LoadedPlans & { readonly whole: boolean }> {
    const plans: Record<Digest, Plan> = {};
    const incarnations: Record<string, SealedIncarnationRecord> = {};
    const named = referencesIn(roots);
    let whole = true;
    for (const digest of named.plans) {
      const plan = this.currentPlan(digest) ?? (await this.plan(digest));
      if (plan === null) whole = false;
      else plans[digest] = plan;
    }
    for (const key of named.incarnations) {
      const incarnation = this.#incarnations.get(key) ?? (await this.incarnation(key));
      if (incarnation === null) whole = false;
      else incarnations[key] = incarnation;
    }
    return { plans, incarnations, whole };
  }
}

/** The plans of the releases that share a commit. Only such releases can be identical apart from their domains. */
const repeatedPlans = (all: readonly Admission[]): Digest[] =>
  all.filter((one) => all.some((other) => other !== one && other.revision === one.revision)).map(({ plan }) => plan);

/** The plans and incarnations that a transaction and its target name, loaded so that a decision can read them. */
export interface LoadedPlans {
  readonly retainedPlans?: Readonly<Record<Digest, Plan>>;
  readonly plans: Readonly<Record<Digest, Plan>>;
  readonly incarnations: Readonly<Record<string, SealedIncarnationRecord>>;
}

const asServicePlan = (plan: AnyPlan | null): Plan | null => (plan?.schema === 'idunn.plan/v1' ? plan : null);

function remember<K, V>(map: Map<K, V>, key: K, value: V, targets: number): void {
  map.set(key, value);
  const oldest = map.keys().next();
  if (map.size > LIBRARY_LIMIT + targets && oldest.done !== true) map.delete(oldest.value);
}

/** The plan digests and incarnation keys named anywhere in a state. */
function referencesIn(roots: readonly unknown[]): { plans: Set<Digest>; incarnations: Set<string> } {
  const plans = new Set<Digest>();
  const incarnations = new Set<string>();
  const visit = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    for (const [name, item] of Object.entries(value)) {
      if (name === 'plan' && typeof item === 'string') plans.add(item as Digest);
      else if (name === 'incarnation' && typeof item === 'string') incarnations.add(item);
      else if (typeof item === 'object') visit(item);
    }
  };
  visit(roots);
  return { plans, incarnations };
}
