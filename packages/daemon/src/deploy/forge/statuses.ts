import { admissionsOf, type EngineApi, flipsOf, lastServed, type TransactionEvent } from '@idunn/authority';
import type { DoctorCheck } from '@idunn/client';
import { describeMigration } from '@idunn/client/database-words';
import { shownCode } from '@idunn/client/words';
import { messageOf, Turns } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord } from '../../core/records.ts';
import type { TriedCommits } from '../tried-commits.ts';
import type { CommitReport } from './forge.ts';
import { migrationOf } from './migration.ts';
import { outbox } from './outbox.ts';
import { type CommitStatus, judgeAnswer, postStatus, type SendResult } from './status-api.ts';

const REQUEST_LIMIT_MS = 20_000;
const COMMIT = /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/;
/** A route on all addresses, or for TCP, has no URL that a browser could follow. */
const LINK = /^https?:\/\/(?!0\.0\.0\.0|\[::\])/;
const HEADLINES = {
  production: { pending: 'Deploying', success: 'Deployed', failure: 'The deployment failed' },
  preview: { pending: 'Deploying the preview', success: 'The preview is ready', failure: 'The preview failed' },
} as const;
const OF_LOOKS = { pending: 'Waiting for a look', failure: 'Discarded or replaced before it went live' } as const;

type Engine = Pick<EngineApi, 'transaction' | 'target'>;

/** Sets commit statuses in the background, and remembers each service's last attempt for `doctor`. */
export class Statuses {
  readonly #context: DaemonContext;
  readonly #engine: Engine;
  readonly #tried: Pick<TriedCommits, 'of'>;
  readonly #stopped: AbortSignal;
  readonly #turns = new Turns();
  /** The maps below are keyed by service. */
  readonly #outboxes = new Map<string, (status: CommitStatus) => void>();
  readonly #pendingTransaction = new Map<string, string>();
  readonly #waitingCommit = new Map<string, string>();
  readonly #last = new Map<string, SendResult & { readonly atMs: number }>();

  constructor(context: DaemonContext, engine: Engine, tried: Pick<TriedCommits, 'of'>, stopped: AbortSignal) {
    [this.#context, this.#engine, this.#tried, this.#stopped] = [context, engine, tried, stopped];
  }

  report(
    { service, commit, state, url, migration, refusal }: CommitReport,
    environment: keyof typeof HEADLINES,
    words: string = HEADLINES[environment][state],
  ): void {
    if (!COMMIT.test(commit)) return;
    const headline = words + (refusal ? ` (${shownCode(refusal.code)})` : '');
    const description = migration ? `${headline}. ${describeMigration(migration)}` : headline;
    const send = (status: CommitStatus): Promise<SendResult> => this.#send(service, status);
    const queue = this.#outboxes.get(service) ?? outbox(send, this.#context.machine.timers, this.#stopped);
    this.#outboxes.set(service, queue);
    const context = `idunn/${service}${environment === 'preview' ? '/preview' : ''}`;
    queue({ commit, state, context, description, url: LINK.test(url ?? '') ? url : null });
  }

  /** Reports the start and the end of each deployment of production, in the order of the events. */
  hear(event: TransactionEvent): Promise<void> {
    const { target: service, transaction: id } = event;
    const end = event.event === 'outcome' ? event : null;
    return this.#turns.take(service, async () => {
      if (end !== null) await this.#reportEndedWait(service);
      if (event.replica !== undefined || (end === null && this.#pendingTransaction.get(service) === id)) return;
      const record = await readRecord(this.#context.store, 'transaction', id);
      // After a restart of the daemon, a phase may follow an outcome that was reported long ago.
      if (record?.request.kind !== 'up' || (end === null && record.result !== null)) return;
      // A commit whose recipe is refused gets no plan, so fall back to the ref of the request.
      const commit = (await this.#tried.of(id)) ?? record.request.ref ?? '';
      // Skip a redeployment of the live commit. A failed change of a variable says nothing about that commit.
      if (!COMMIT.test(commit) || commit === (await this.#servedBefore(service, id))) return;
      this.#pendingTransaction.set(service, id);
      const waits = end?.outcome === 'done';
      if (waits) this.#waitingCommit.set(service, commit);
      const state =
        end === null || waits ? 'pending' : /^(?:admitted|unchanged)$/.test(end.outcome) ? 'success' : 'failure';
      const url = (await this.#engine.target(service))?.url ?? null;
      const migration = end && (await migrationOf({ engine: this.#engine }, id));
      const report = { service, commit, state, url, migration, refusal: end?.refusal } as const;
      this.report(report, 'production', waits ? OF_LOOKS.pending : undefined);
    });
  }

  hearDiscard(service: string): Promise<void> {
    return this.#turns.take(service, () => this.#reportEndedWait(service));
  }

  /** Ends the status of a commit that no longer waits for a look. If it went live, its deployment reports that. */
  async #reportEndedWait(service: string): Promise<void> {
    const commit = this.#waitingCommit.get(service);
    const target = commit === undefined ? null : await readRecord(this.#context.store, 'target', service);
    if (commit === undefined || target === null || target.waiting?.subject.revision === commit) return;
    this.#waitingCommit.delete(service);
    if (lastServed(target)?.revision !== commit)
      this.report({ service, commit, state: 'failure', url: null }, 'production', OF_LOOKS.failure);
  }

  async #servedBefore(service: string, transaction: string): Promise<string | undefined> {
    const target = await readRecord(this.#context.store, 'target', service);
    const served = target === null ? [] : [...flipsOf(target), ...admissionsOf(target)];
    return served.find((release) => release.transaction !== transaction)?.revision;
  }

  async #send(service: string, status: CommitStatus): Promise<SendResult> {
    const { fleet, secrets, machine, log } = this.#context;
    const post = async (): Promise<SendResult> => {
      const binding = fleet.last.fleet.bindings.get(service)?.binding;
      const token = binding?.forge?.token && (await secrets.read(service, binding.forge.token.secret));
      if (!binding || !token?.ok) return { outcome: 'rejected', detail: 'the token cannot be read', waitMs: 0 };
      const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(REQUEST_LIMIT_MS)]);
      const answer = await postStatus(binding, token.value.toString().trim(), status, signal);
      return judgeAnswer(answer, machine.clock.wallMs());
    };
    const attempt = await post().catch(
      (error): SendResult => ({ outcome: 'failed', detail: messageOf(error), waitMs: 0 }),
    );
    this.#last.set(service, { ...attempt, atMs: machine.clock.wallMs() });
    if (attempt.outcome !== 'sent') log.warn({ part: 'forge', target: service }, `no status set: ${attempt.detail}`);
    return attempt;
  }

  async check(service: string): Promise<DoctorCheck> {
    const { fleet, secrets } = this.#context;
    const name = fleet.last.fleet.bindings.get(service)?.binding.forge?.token?.secret;
    const token = (await secrets.list(service)).find((secret) => secret.name === name);
    const last = this.#last.get(service);
    const line = (verdict: DoctorCheck['verdict'], detail: string, remedy: string | null = null): DoctorCheck => {
      return { check: 'commit statuses', verdict, detail: `${service}: ${detail}`, remedy };
    };
    const tokenAdvice = `a token that may write the repository’s commit statuses: idunn secret set ${service} ${name}`;
    if (token === undefined) return line('bad', `the token ${name} is not set`, `Store ${tokenAdvice}`);
    if (last === undefined || last.atMs < token.changedAtMs) return line('good', 'the token is set, and not tried yet');
    if (last.outcome === 'sent') return line('good', 'the forge took the last status');
    if (last.outcome === 'failed') return line('note', `the last status failed: ${last.detail}`, 'Check forge.api.');
    return line(
      'bad',
      `the last status was refused: ${last.detail}`,
      `Check the origin and [forge], or store ${tokenAdvice}`,
    );
  }
}
