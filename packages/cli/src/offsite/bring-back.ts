// The targets of a restored fleet: each gets its repository, then its data, and only then a deployment.
import { join } from 'node:path';
import { type Answer, answered, type OffsiteRestore, type StoredBackup, type TargetRecovery } from '@idunn/client';
import { run } from '../commands/submit.ts';
import { type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { repositoryFromBundles } from '../edge/from-bundle.ts';
import { exists, makeOwnDirectory } from '../edge/write-once.ts';
import { EXIT } from '../exit.ts';

type Result = OffsiteRestore['targets'][number];
type Fetch = (backup: StoredBackup) => Promise<Answer<string>>;

/** Beside the stores of every state that Idunn has owned. */
const OWNER_CLAIM = '.idunn-claim.json';

/** One target that fails keeps no other back. */
export async function bringBack(context: Context, targets: readonly TargetRecovery[], fetch: Fetch): Promise<Result[]> {
  const results = new Map<string, Result>();
  let waiting: TargetRecovery[] = [];
  for (const one of targets) {
    const { isReady, ...result } = await prepare(context, one, targets, fetch);
    results.set(one.target, { target: one.target, ...result });
    if (isReady) waiting.push(one);
  }
  // An ordinary `up` would start a provider too, even one whose data has not come back. So each waits for its own turn.
  for (let before = Number.POSITIVE_INFINITY; waiting.length < before; ) {
    before = waiting.length;
    const later: TargetRecovery[] = [];
    for (const one of waiting) {
      const outcome = await deploy(context, one);
      if (outcome === 'later') later.push(one);
      const { dataAsOf = null, note = null } = results.get(one.target) ?? {};
      if (outcome !== 'later') results.set(one.target, { target: one.target, outcome, dataAsOf, note });
    }
    waiting = later;
  }
  for (const { target } of waiting) {
    const { dataAsOf = null } = results.get(target) ?? {};
    results.set(target, { target, outcome: 'failed', dataAsOf, note: 'A target that it needs does not serve.' });
  }
  return [...results.values()];
}

type Prepared = Omit<Result, 'target'> & { readonly isReady: boolean };

const left = (outcome: Result['outcome'], note: string | null): Prepared => ({
  outcome,
  note,
  dataAsOf: null,
  isReady: false,
});

async function prepare(
  context: Context,
  recovery: TargetRecovery,
  all: readonly TargetRecovery[],
  fetch: Fetch,
): Promise<Prepared> {
  const { environment, client, json } = context;
  const { target, wasUp, machine, isInRegion, state, repository } = recovery;
  const failed = (answer: Extract<Answer<never>, { ok: false }>): Prepared => {
    refuse(environment, json, answer.refusal);
    return left('failed', answer.refusal.reason);
  };
  const status = await client.status();
  if (!status.ok) return failed(status);
  const view = status.value.targets.find((one) => one.target === target);
  if (view?.health === 'healthy') return left('serving', 'It served already, and was left alone.');
  if (view?.admitted || view?.down) return left('not-started', 'It was deployed here already, and was left alone.');
  if (repository !== null && !(await exists(repository.path))) {
    const bundles = all.flatMap((one) => (one.repository?.path === repository.path ? one.repository : []));
    const cloned = await repositoryFromBundles(repository.path, bundles);
    if (!cloned.ok) return failed(cloned);
  }
  if (isInRegion) return left('not-started', 'Its region decides where it runs, and has newer data.');
  if (machine !== null) {
    return left('not-started', `It may still run on ${machine}: idunn down ${target}, then idunn up ${target}.`);
  }
  const ready = {
    ...left('not-started', wasUp ? null : `It did not run; idunn up ${target} starts it.`),
    isReady: wasUp,
  };
  if (state === null) return ready;
  // A disk that outlived the machine is newer than any backup.
  if (await exists(join(state.root, OWNER_CLAIM))) {
    return { ...ready, note: [`It keeps the data that was in ${state.root}.`, ready.note ?? []].flat().join(' ') };
  }
  if (state.backup === null) return left('not-started', 'The bucket holds no backup of its data.');
  const made = await makeStateRoot(state.root);
  const file = made.ok ? await fetch(state.backup) : made;
  if (!file.ok) return failed(file);
  const code = await run(
    context,
    { kind: 'restore', operationId: operation(environment), target, file: file.value },
    {},
  );
  return code === EXIT.done
    ? { ...ready, dataAsOf: state.backup.takenAt }
    : left('failed', 'Its data is not restored.');
}

const makeStateRoot = (root: string): Promise<Answer<unknown>> =>
  makeOwnDirectory(root).then(answered, (error: NodeJS.ErrnoException) => ({
    ok: false,
    refusal: {
      code: 'files-unusable',
      reason: `The state root ${root} cannot be made: ${error.code}.`,
      remedy: 'Make it yourself, or change state.root in the binding.',
    },
  }));

async function deploy(context: Context, { target, commit }: TargetRecovery): Promise<'serving' | 'failed' | 'later'> {
  const LATER = -1;
  const request = { kind: 'up', operationId: operation(context.environment), target, ref: commit } as const;
  const code = await run(context, request, {}, { 'providers-needed': () => Promise.resolve(LATER) });
  return code === LATER ? 'later' : code === EXIT.done ? 'serving' : 'failed';
}

const operation = (environment: Environment): string => environment.freshId('op');
