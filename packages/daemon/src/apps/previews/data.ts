// Gives a new preview its data: a scrubbed copy of production's, or what a command seeds.

import { lastServed, type Requester } from '@idunn/authority';
import { codeVersionOfPlan, type PreviewSettings } from '@idunn/config';
import { changedRowsIn } from '@idunn/host';
import { type ChangedRows, type Outcome, ok, refusal, refused, whyUnscrubbed } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { readRecord, readServicePlan } from '../../core/records.ts';
import { BackupKeeper } from '../../data/backups/manager.ts';
import { projectScrub } from '../../projects/previews.ts';
import type { PreviewDeps } from './deps.ts';

const SEED_LIMIT_MS = 3_600_000;
const OUTPUT_CHARACTERS = 16_384;
const OUTPUT_LINES = 20;

interface DataOrder {
  /** The preview's target. */
  readonly into: string;
  readonly by: Requester;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

export interface DataCopyOrder extends DataOrder {
  readonly from: string;
  readonly settings: PreviewSettings;
  /** Runs a command on the preview. A restore is awaited even after an abort, because it reads the scrubbed file. */
  readonly run: (
    action: { kind: 'up'; ref: string } | { kind: 'restore'; file: string; fromService: string },
  ) => Promise<Outcome<unknown>>;
}

interface SeedOrder extends DataOrder {
  readonly argv: readonly string[];
  /** The container of a Compose project that runs the seed. It defaults to the website's. */
  readonly container?: string | undefined;
}

export type CopiedData = Readonly<{
  backup: string;
  takenAt: string;
  commit: string;
  changedRows: readonly ChangedRows[];
}>;

/** Fills the stores of a preview that has never run. Returns production's commit too, because the data fits it. */
export async function copyData(deps: PreviewDeps, order: DataCopyOrder): Promise<Outcome<CopiedData>> {
  const { context, drivers, parts } = deps;
  const { from, settings, by, signal, progress } = order;
  const { scrub, neutralise, uploads } = settings;
  const live = await liveRelease(context, from);
  if (!live.ok) return live;
  const { plan, release, build } = live.value;
  const { commit } = plan.source;
  const { scrubBackup } = drivers.hosts.local;
  if (scrubBackup === undefined) throw new TypeError('a daemon runs on Linux');
  if (scrub === undefined && neutralise.length === 0) throw new TypeError('the binding says how to scrub a copy');
  // A revoked build must not run (I13).
  const permitted = parts.engine.releases.permit(build);
  if (!permitted.ok) return permitted;

  const keeper = new BackupKeeper(context, drivers, parts.engine);
  const version = codeVersionOfPlan(plan);
  const backup = await keeper.forPreview({ target: from, version, by }, signal, () => progress(`Backing up ${from}`));
  if (!backup.ok) return backup;

  const { file, manifest } = backup.value;
  progress(`Copying the data of ${from}, as of ${manifest.takenAt}`);
  const request = {
    file,
    plan,
    release,
    scrub,
    neutralise,
    uploads,
    progress,
    ...projectScrub(deps, order.into, settings),
  };
  let changedRows: readonly ChangedRows[] = [];
  const restored = await scrubBackup(request, signal, async (scrubbed) => {
    changedRows = await changedRowsIn(scrubbed);
    const unscrubbed = whyUnscrubbed(
      changedRows,
      context.fleet.last.fleet.bindings.get(from)?.binding ?? { target: from },
    );
    return unscrubbed === null ? restore(order, scrubbed, commit) : refused(unscrubbed);
  });
  return restored.ok ? ok({ backup: file, takenAt: manifest.takenAt, commit, changedRows }) : restored;
}

async function restore(order: DataCopyOrder, file: string, commit: string): Promise<Outcome<unknown>> {
  const command = { kind: 'restore', file, fromService: order.from } as const;
  order.progress(`Loading the copy into ${order.into}`);
  const restored = await order.run(command);
  if (restored.ok || restored.refusal.code !== 'backup-not-accepted') return restored;
  // A service that never ran is restored with the recipe at the head of its ref, which may be ahead of production. So
  // deploy production's commit first, and restore again.
  const deployed = await order.run({ kind: 'up', ref: commit });
  return deployed.ok ? order.run(command) : deployed;
}

async function liveRelease({ store, machines }: DaemonContext, target: string) {
  const record = await readRecord(store, 'target', target);
  const served = record && lastServed(record);
  const plan = served && (await readServicePlan(store, served.plan));
  const refuseCopy = (why: string, remedy: string) =>
    refused(refusal('preview-not-copied', `${target} ${why}.`, { remedy }));
  if (!served || !plan) return refuseCopy('has never served', `Run idunn up ${target} first.`);
  const remedy = 'Set data = "empty" in [previews].';
  if (plan.state === null) return refuseCopy('keeps no data', remedy);
  if (machines.entry(plan.machine) !== null) return refuseCopy(`has its backups on ${plan.machine}, not here`, remedy);
  return ok({ ...served, plan });
}

/** The `source.server` that can load a service's data, such as "postgres:17". `null` if it has no store in a server. */
export async function serverOf(
  { context, drivers, parts }: PreviewDeps,
  from: string,
): Promise<Outcome<string | null>> {
  const state = (await new BackupKeeper(context, drivers, parts.engine).servedPlan(from))?.state;
  return state ? drivers.hosts.local.serverOf(state) : ok(null);
}

/** Runs a command in the running preview, as `idunn exec --with-lease` does. */
export async function seedData(
  { context, drivers, parts }: PreviewDeps,
  { into, argv, container, by, signal, progress }: SeedOrder,
): Promise<Outcome<unknown>> {
  progress(`Seeding ${into}`);
  const request = { target: into, command: [...argv], withLease: true, terminal: null };
  const started = await parts.execs.start({ ...request, ...(container && { container }) }, by);
  if (!started.ok) return started;

  const session = started.value;
  let [output, stopReason] = ['', ''];
  const read = async (stream: typeof session.stderr): Promise<void> => {
    for await (const text of stream?.setEncoding('utf8') ?? []) output = `${output}${text}`.slice(-OUTPUT_CHARACTERS);
  };
  const end = (why: string): void => {
    stopReason = why;
    session.end('caller-gone');
  };
  const interrupt = (): void => end('was interrupted');
  const cancelTimeout = context.machine.timers.after(SEED_LIMIT_MS, () => end('took more than an hour'));
  signal.addEventListener('abort', interrupt);
  if (signal.aborted) interrupt();

  session.endInput();
  const reading = Promise.allSettled([read(session.stdout), read(session.stderr)]);
  const { exitCode, refusal: endRefusal } = await session.ended.finally(cancelTimeout);
  signal.removeEventListener('abort', interrupt);
  await reading;

  if (exitCode === 0 && endRefusal === null) return ok(null);
  if (endRefusal !== null && stopReason === '') return refused(endRefusal);
  const redacted = (await drivers.hosts.local.upkeep.redact(into, session.activation, output)).trimEnd();
  const lastLines = redacted.split(/\r?\n/).slice(-OUTPUT_LINES).join('\n  | ');
  const lines = lastLines && `; its last lines:\n  | ${lastLines}`;
  const how = stopReason || `ended with exit code ${exitCode}`;
  return refused(refusal('seed-failed', `The seed of ${into} ${how}${lines || '.'}`));
}
