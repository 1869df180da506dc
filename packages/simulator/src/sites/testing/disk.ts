import type { SiteLink, SitePort, TransactionRecord } from '@idunn/authority';
import { absent, type Digest, type Mutation, ok, refusal, refused, seen } from '@idunn/kernel';
import type { EngineInstance } from '../../ports/engine-instance.ts';
import { digestOf } from '../../world/sources.ts';
import type { World } from '../../world/world.ts';

export type SitePromise = 'sealed' | 'intent' | 'freeze' | 'no-abort' | 'kept' | 'true-outcome' | 'way-back' | 'ends';

/** A freeze that was engaged this shortly before an intent may have come after its reading. */
const READ_TO_COMMIT_MS = 10;

/** One site on a simulated disk. It judges each effect and each durable write as it happens. */
export class SiteDisk {
  readonly directories = new Map<string, { release: Digest; checked: boolean; carried: Digest | null }>();
  link: SiteLink | null = null;
  siteFile: Digest | null = digestOf('site file');
  isRouted = false;
  /** While set, the route answers from this directory whatever the link names. */
  stale: string | null = null;
  frozenAtMs: number | null = null;
  /** In a region: the releases that it has stored. */
  announced: Set<Digest> | null = null;
  readonly violations: { readonly of: SitePromise; readonly what: string }[] = [];
  /** Each transaction as it is durable. */
  readonly transactions = new Map<string, TransactionRecord>();
  /** Directories that served, the newest first. */
  served: readonly string[] = [];
  readonly #world: World;
  readonly #renamedBy = new Set<string>();
  #lastAnswer: string | null = null;
  #isGivenUp = false;

  constructor(world: World) {
    this.#world = world;
  }

  get named(): string | null {
    return this.link?.kind === 'release' ? this.link.id : null;
  }

  must(holds: boolean, of: SitePromise, what: string): void {
    if (!holds) this.violations.push({ of, what });
  }

  /** What is served and what a rollback would use (F4); nothing while the target is being removed. */
  get #needed(): readonly string[] {
    const open = [...this.transactions.values()].filter(({ ended }) => !ended);
    return open.some(({ state }) => state.phase === 'removing') ? [] : this.served.slice(0, 2);
  }

  durable(mutations: readonly Mutation[]): void {
    for (const { key, next } of mutations) {
      if (key.kind === 'target' && next === null) this.served = [];
      if (key.kind !== 'transaction' || next === null) continue;
      const tx = next as unknown as TransactionRecord;
      const before = this.transactions.get(tx.id)?.state;
      this.transactions.set(tx.id, tx);
      this.#judge(tx, before);
    }
  }

  #judge({ id, state, result, request }: TransactionRecord, before: TransactionRecord['state'] | undefined): void {
    this.must(state.phase !== 'aborting' || !this.#renamedBy.has(id), 'no-abort', `${id} aborts after its rename`);
    if (result?.outcome === 'operator-required') this.#isGivenUp = true;
    if (state.phase !== 'flipping') return;
    const { directory } = state.site;
    if (before?.phase !== 'flipping') {
      const frozenMs = this.#world.time.nowMs - (this.frozenAtMs ?? Number.POSITIVE_INFINITY);
      const isArrival = request.kind === 'arrive';
      this.must(isArrival || frozenMs < READ_TO_COMMIT_MS, 'freeze', `${id} records its intent under a freeze`);
      if (isArrival) this.announced?.add(state.site.release);
      this.must(this.announced?.has(state.site.release) !== false, 'intent', `${id} flips to what the region lacks`);
      const wanted = this.served[this.#isGivenUp ? 0 : 1];
      const isBack = request.kind !== 'rollback' || directory === wanted || this.#isGivenUp;
      this.must(isBack, 'way-back', `${id} goes to ${directory}, and ${wanted} served before`);
    } else if (state.step === 'observed' && before.step !== 'observed') {
      const isTrue = this.#lastAnswer === directory && this.directories.get(directory)?.carried === state.carried;
      this.must(isTrue, 'true-outcome', `${id} records a flip that the route or the site file did not show`);
      const earlier = this.served.filter((one) => one !== directory);
      // Another member may have served other releases, unless the site comes back as it left.
      const isSame = this.directories.get(earlier[0] ?? '')?.release === state.site.release;
      this.served = [directory, ...(request.kind !== 'arrive' ? earlier : isSame ? earlier.slice(1) : [])];
      this.#isGivenUp = false;
    }
  }

  collecting(keep: readonly Digest[]): void {
    for (const id of this.#needed) {
      const release = this.directories.get(id)?.release;
      this.must(release === undefined || keep.includes(release), 'kept', `the release of ${id} is collected`);
    }
  }

  #flip(id: string) {
    const directory = this.directories.get(id);
    const intent = [...this.transactions.values()].find(
      ({ state, ended }) => !ended && state.phase === 'flipping' && state.site.directory === id,
    );
    this.must(intent !== undefined, 'intent', `the link is renamed to ${id} without a durable intent`);
    this.must(directory?.checked === true, 'sealed', `the link is renamed to ${id}, which is not sealed and checked`);
    if (directory === undefined) return refused(refusal('site-directory-altered', `${id} is gone.`));
    if (this.link?.kind === 'foreign') return refused(refusal('site-link-foreign', 'It is a directory.'));
    // As in the driver, a repeat copies nothing, and answers what was carried then.
    if (this.named === id) return ok({ carried: directory.carried });
    if (this.siteFile === null) return refused(refusal('site-carry-unusable', 'The site file is missing.'));
    directory.carried = this.siteFile;
    this.link = { kind: 'release', id };
    if (intent !== undefined) this.#renamedBy.add(intent.id);
    return ok({ carried: this.siteFile });
  }

  port(instance: EngineInstance): SitePort {
    const answer = (): string | null => (this.isRouted ? (this.stale ?? this.named) : null);
    return {
      link: () => instance.read(() => (this.link === null ? absent : seen(this.link))),
      install: ({ id, release }) =>
        instance.effect('install', () => {
          if (!this.#world.releases.has(release)) return refused(refusal('release-missing', 'It was collected.'));
          if (!this.directories.has(id)) this.directories.set(id, { release, checked: false, carried: null });
          return ok('installed');
        }),
      check: ({ id }) =>
        instance.effect('check', () => {
          const directory = this.directories.get(id);
          if (directory === undefined) return refused(refusal('site-directory-altered', `${id} is gone.`));
          if (this.siteFile === null) return refused(refusal('site-carry-unusable', 'The site file is missing.'));
          directory.checked = true;
          return ok({ carry: this.siteFile });
        }),
      flip: ({ id }) => instance.effect('flip', () => this.#flip(id)),
      serve: () =>
        instance.effect('serve', () => {
          this.isRouted = true;
          const served = (this.#lastAnswer = answer());
          return served === null ? refused(refusal('site-not-served', 'No release answers.')) : ok({ served });
        }),
      served: () => instance.read(answer).then((id) => (id === null ? absent : seen(id))),
      isRouted: () => instance.read(() => this.isRouted),
      withdraw: (_target, plan) =>
        instance.effect('withdraw', () => {
          this.isRouted = false;
          if (plan !== null && this.named !== null) this.link = null;
          return ok('withdrawn');
        }),
      prune: (_plan, keep) =>
        instance.effect('prune', () => {
          for (const id of [...this.directories.keys()].filter((one) => !keep.includes(one) && one !== this.named)) {
            this.must(!this.#needed.includes(id), 'kept', `${id} is deleted`);
            this.directories.delete(id);
          }
          return ok('pruned');
        }),
    };
  }
}
