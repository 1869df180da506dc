// How far a new service has come, and what keeps it from going live. Each request reads this anew, so the page stores
// no progress.
import { outputIn } from '@idunn/client/words';
import { type BindingDocument, isFromGit } from '@idunn/config';
import { missingVariablesIn } from '@idunn/init';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { ApiParts } from '../../access/api/deps.ts';
import type { ApiReply } from '../../access/api/serve.ts';
import { readAddition } from '../../apps/new-service/addition.ts';
import { correctableIn } from './settings.ts';

export type FirstDeps = NonNullable<ApiParts['drafting']> & { readonly parts: ApiParts; readonly signal: AbortSignal };

type Progress = ApiReply<'getFirstDeployment'>;

/** The failure codes that mean the app was built. After these, a trial can tell more than the deployment's log. */
const START_FAILURE_CODE = /^(?:candidate-|rehearsal-|migration-|process-|phase-deadline)|cancelled|expired/;

async function readStage({ context, parts }: FirstDeps, target: string) {
  const reading = await context.fleet.readFor(target);
  if (!reading.ok) return reading;
  const bound = reading.value.fleet.bindings.get(target);
  if (bound === undefined) return refused(refusal('target-not-bound', `There is no service ${target}.`));
  // The running deployment is read first. If it ends meanwhile, the history has it.
  const running = (await parts.engine.target(target))?.transaction?.id;
  const addition = await readAddition(parts, target);
  if (addition === null) {
    const remedy = 'Open the service, and deploy it there.';
    return refused(refusal('request-invalid', `${target} was not added in the page.`, { remedy }));
  }
  const { hasServed, transaction } = addition;
  const idle = transaction === null ? 'waiting' : 'failed';
  const stage: Progress['stage'] = hasServed ? 'deployed' : running === undefined ? idle : 'deploying';
  return ok({ bound, stage, transaction: running ?? transaction });
}

/** The binding of a service that the page has added, and that has never been live. */
export async function readCorrectable(deps: FirstDeps, target: string): Promise<Outcome<BindingDocument>> {
  const read = await readStage(deps, target);
  if (!read.ok) return read;
  const { bound, stage } = read.value;
  if (stage === 'deploying') return refused(refusal('deployment-under-way', `${target} is being deployed.`));
  if (stage !== 'deployed') return ok(bound);
  return refused(
    refusal('request-invalid', `${target} has been live.`, { remedy: `Change it ${MARKS.underSettings}.` }),
  );
}

export async function readProgress(deps: FirstDeps, target: string): Promise<Outcome<Progress>> {
  const { parts, drivers, signal } = deps;
  const read = await readStage(deps, target);
  if (!read.ok) return read;
  const { bound, stage, transaction } = read.value;
  const { binding } = bound;
  const baseProgress: Progress = {
    schema: 'idunn.first-deployment/v1',
    target,
    stage,
    transaction,
    trial: null,
    settings: correctableIn(binding),
    asked: [],
    unusedVariables: [],
    neededGrants: [],
    commit: null,
  };
  if (stage === 'deployed' && binding.compose === undefined) return ok(baseProgress);
  if (stage === 'deploying') {
    const { upkeep } = drivers.hosts.on(binding.node);
    const reading = (await upkeep.attended(target).catch(() => [])).at(-1)?.reading;
    return ok({ ...baseProgress, ...(reading?.good === false && { notReady: reading.said }) });
  }

  const failure = transaction === null ? null : (await parts.engine.transaction(transaction))?.result?.refusal;
  const namedInOutput = failure ? missingVariablesIn(outputIn(failure).join('\n')) : [];
  const missingVariables = namedInOutput.filter((name) => !Object.hasOwn(binding.environment, name));
  if (binding.compose === undefined) {
    const isNeeded = Boolean(await parts.whyUntried?.({ target, ref: null }, signal));
    const isUseful = isFromGit(binding.source) && START_FAILURE_CODE.test(failure?.code ?? '');
    return ok({ ...baseProgress, asked: missingVariables, trial: isNeeded ? 'needed' : isUseful ? 'useful' : null });
  }

  const survey = await drivers.hosts.local.release.surveyProject({ target }, signal);
  // If Compose cannot read the file, say nothing here: the deployment reports that.
  if (!survey.ok) return ok({ ...baseProgress, asked: missingVariables });
  const {
    commit,
    closedPorts = [],
    unsetVariables,
    unusedVariables = [],
    neededGrants,
    renamedVariables = {},
  } = survey.value;
  // The app's error names the container's variable. If the compose file fills it from another one, ask for that.
  const settable = namedInOutput
    .flatMap((name) => renamedVariables[name] ?? name)
    .filter((name) => !Object.hasOwn(binding.environment, name));
  return ok({
    ...baseProgress,
    commit,
    unusedVariables,
    asked: [...new Set([...settable, ...unsetVariables.map(({ name }) => name)])],
    neededGrants,
    closedPorts,
  });
}
