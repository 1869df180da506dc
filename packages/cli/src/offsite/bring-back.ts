// Brings the targets of a restored fleet back into service. Each target gets its repository first, then its data, and
// only then a deployment.
import { type Answer, answered, type OffsiteRestore, type StoredBackup, type TargetRecovery } from '@idunn/client';
import { exists, makeOwnDirectory } from '@idunn/install/system';
import { type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { repositoryFromBundles } from '../edge/from-bundle.ts';
import { EXIT } from '../exit.ts';
import { run } from '../follow/submit.ts';
import { ago, dateTimeOf } from '../render/format.ts';

type Result = OffsiteRestore['targets'][number];

interface RecoverySteps {
  /** The consents for each restore. */
  readonly accept?: readonly string[] | undefined;
  fetch(backup: StoredBackup): Promise<Answer<string>>;
  prepareServer(target: string): Promise<Answer<unknown>>;
}

/** Restores and deploys the targets. A target that fails blocks only the targets that need it or its data. */
export async function bringBack(
  context: Context,
  targets: readonly TargetRecovery[],
  steps: RecoverySteps,
): Promise<Result[]> {
  // Servers come first, because an app's database can be loaded only into a running server.
  const [servers, others] = [targets.filter(({ server }) => server), targets.filter(({ server }) => !server)];
  return [...(await bringBackTogether(context, servers, steps)), ...(await bringBackTogether(context, others, steps))];
}

async function bringBackTogether(
  context: Context,
  targets: readonly TargetRecovery[],
  steps: RecoverySteps,
): Promise<Result[]> {
  const results = new Map<string, Result>();
  const fail = (target: string, note: string) =>
    results.set(target, { target, outcome: 'failed', dataAsOf: results.get(target)?.dataAsOf ?? null, note });
  let waiting: TargetRecovery[] = [];
  const unrestored = new Set<string>();
  for (const recovery of targets) {
    const { isReady, lacksBackup, ...result } = await prepare(context, recovery, targets, steps);
    results.set(recovery.target, { target: recovery.target, ...result });
    if (isReady) waiting.push(recovery);
    if (lacksBackup || result.outcome === 'failed') unrestored.add(recovery.target);
  }

  // Do not start a target that needs unrestored data. A later restore would erase what it wrote to the empty server.
  waiting = waiting.filter(({ target, needsDataOf }) => {
    const missingProvider = needsDataOf?.find((other) => unrestored.has(other));
    if (missingProvider)
      fail(target, `It waits for the data of ${missingProvider}. Restore that, then run this command again.`);
    return missingProvider === undefined;
  });

  // An ordinary `up` would also start a provider, even one whose data is not restored yet. So a target that lacks a
  // provider is postponed to the next round, until a round makes no progress.
  for (let previousCount = Number.POSITIVE_INFINITY; waiting.length < previousCount;) {
    previousCount = waiting.length;
    const postponed: TargetRecovery[] = [];
    for (const recovery of waiting) {
      const outcome = await deploy(context, recovery);
      if (outcome === 'later') postponed.push(recovery);
      const { dataAsOf = null, note = null } = results.get(recovery.target) ?? {};
      if (outcome !== 'later') results.set(recovery.target, { target: recovery.target, outcome, dataAsOf, note });
    }
    waiting = postponed;
  }

  for (const { target } of waiting) fail(target, 'A service that it needs does not serve.');
  return [...results.values()];
}

const KEPT_DATABASE = 'If its PostgreSQL server survived, the database keeps its newer rows.';

type Prepared = Omit<Result, 'target'> & { readonly isReady: boolean; readonly lacksBackup?: true };

const notReady = (outcome: Result['outcome'], note: string | null): Prepared => ({
  outcome,
  note,
  dataAsOf: null,
  isReady: false,
});

/** Restores a target's repository and data. `isReady` in the result says whether the target is to be deployed next. */
async function prepare(
  context: Context,
  recovery: TargetRecovery,
  all: readonly TargetRecovery[],
  steps: RecoverySteps,
): Promise<Prepared> {
  const { environment, client, json } = context;
  const { target, fault, wasUp, machine, isInRegion, state, repository } = recovery;
  const failed = (answer: Extract<Answer<never>, { ok: false }>): Prepared => {
    refuse(environment, json, answer.refusal);
    return notReady('failed', answer.refusal.reason);
  };

  if (fault !== null) return notReady('failed', `Its binding has a fault, so its data is not restored. ${fault}.`);
  const status = await client.status();
  if (!status.ok) return failed(status);
  const targetStatus = status.value.targets.find((other) => other.target === target);
  if (targetStatus?.away && !isInRegion) return notReady('not-started', targetStatus.away.reason);
  if (targetStatus?.health === 'healthy') return notReady('serving', 'It served already, and was left alone.');
  if (targetStatus?.health === 'degraded')
    return notReady('serving', `It ran already, and was left alone. idunn status ${target} says why it is degraded.`);
  if (targetStatus?.admitted || targetStatus?.down)
    return notReady('not-started', 'It was deployed here already, and was left alone.');

  if (repository !== null && !(await exists(repository.path))) {
    const bundles = all.flatMap((other) => (other.repository?.path === repository.path ? other.repository : []));
    const cloned = await repositoryFromBundles(repository.path, bundles);
    if (!cloned.ok) return failed(cloned);
  }

  if (isInRegion) return notReady('not-started', 'Its region decides where it runs, and has newer data.');
  if (machine !== null) {
    return notReady('not-started', `It may still run on ${machine}: idunn down ${target}, then idunn up ${target}.`);
  }
  const ready = {
    ...notReady('not-started', wasUp ? null : `It did not run; idunn up ${target} starts it.`),
    isReady: wasUp,
  };
  if (state === null) return ready;

  const { databaseIn } = recovery;
  if (databaseIn !== undefined && !status.value.targets.find((other) => other.target === databaseIn)?.admitted) {
    return notReady('failed', `Its data is not restored, because its server ${databaseIn} does not run.`);
  }
  if (startsEmpty(recovery)) {
    const rootCreated = await makeStateRoot(state.root);
    const why = recovery.server === 'store' ? 'its databases come from the backups of its apps' : 'it has no backup';
    // A database server starts even if it was down, because the backups of stopped apps are loaded into it too.
    const isReady = wasUp || recovery.server === 'store';
    return rootCreated.ok ? { ...notReady('not-started', `It is made anew: ${why}.`), isReady } : failed(rootCreated);
  }

  const server = recovery.hasDatabase && !databaseIn ? await steps.prepareServer(target) : null;
  if (server?.ok === false) return failed(server);
  // A disk that survived the machine has writes that no backup has. A copy of an old disk can have new times too, so
  // the note names the skipped backup.
  if (state.isClaimed && !state.isOutdated) {
    const skipped = state.backup === null ? [] : skippedNote(state.backup, environment.nowMs());
    const notes = [`It keeps the data that was in ${state.root}.`, skipped, ready.note ?? []];
    return { ...ready, note: notes.flat().join(' ') };
  }

  if (state.backup === null)
    return { ...notReady('not-started', 'The bucket holds no backup of its data.'), lacksBackup: true };
  const rootCreated = await makeStateRoot(state.root);
  const file = rootCreated.ok ? await steps.fetch(state.backup) : rootCreated;
  if (!file.ok) return failed(file);
  // Keep a database that survived the machine, because it has writes that the backup lacks (P6).
  const keepDatabase = recovery.hasDatabase && ({ keepsDatabase: true } as const);
  const note = keepDatabase && !databaseIn ? `${KEPT_DATABASE} ${ready.note ?? ''}`.trim() : ready.note;
  const code = await run(
    context,
    { kind: 'restore', operationId: newOperationId(environment), target, file: file.value, ...keepDatabase },
    { accept: steps.accept ?? [] },
  );
  return code === EXIT.done
    ? { ...ready, note, dataAsOf: state.backup.uploadedAt ?? state.backup.takenAt }
    : notReady('failed', `Its data is not restored; see above. --skip ${state.backup.name} tries the backup before.`);
}

const startsEmpty = ({ server, state }: TargetRecovery): boolean =>
  server !== undefined && state?.isClaimed === false && state.backup === null;

const skippedNote = ({ name, takenAt, uploadedAt: at = takenAt }: StoredBackup, nowMs: number): string =>
  `The backup of ${dateTimeOf(at)} (${ago(at, nowMs)}) was not restored. If that disk is older, as a snapshot ` +
  `may be, run idunn offsite fetch ${name} --key FILE, and the idunn restore that it prints.`;

const makeStateRoot = (root: string): Promise<Answer<unknown>> =>
  makeOwnDirectory(root).then(answered, (error: NodeJS.ErrnoException) => ({
    ok: false,
    refusal: {
      code: 'files-unusable',
      reason: `The data directory ${root} cannot be made: ${error.code}.`,
      remedy: 'Make it yourself, or change state.root in the binding.',
    },
  }));

async function deploy(context: Context, recovery: TargetRecovery): Promise<'serving' | 'failed' | 'later'> {
  const { target, commit } = recovery;
  let outcome: 'failed' | 'later' = 'failed';
  const postpone = (): Promise<number> => {
    outcome = 'later';
    return Promise.resolve(EXIT.failed);
  };
  const newStateOption = startsEmpty(recovery) && ({ newState: true } as const);
  const request = {
    kind: 'up',
    operationId: newOperationId(context.environment),
    target,
    ref: commit,
    ...newStateOption,
  } as const;
  // The commit was live before, so its unconfirmed guesses need no trial.
  const retryAsTried = () =>
    run(context, { ...request, triedCommit: commit ?? '' }, {}, { 'providers-needed': postpone });
  const code = await run(context, request, {}, { 'providers-needed': postpone, 'guess-unconfirmed': retryAsTried });
  return code === EXIT.done ? 'serving' : outcome;
}

const newOperationId = (environment: Environment): string => environment.freshId('op');
