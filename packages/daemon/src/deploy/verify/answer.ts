import type { WorkloadPort } from '@idunn/authority';
import type { DeepReadonly, DossierAnswer } from '@idunn/client';
import { looksSecret } from '@idunn/client/words';
import type { Plan, SealedRelease } from '@idunn/config';
import { type Outcome, ok, type Timers, unknown, within } from '@idunn/kernel';
import { mainProcess } from '@idunn/readiness';
import type { Drivers } from '../../core/drivers.ts';
import { asRefused } from '../../hosts/machines/refusals.ts';
import type { Dossier } from './dossier.ts';

const PATIENCE_MS = 2_000;

/** An incarnation's records in the API's shape, with the process as the host observes it now. */
export async function dossierAnswer(
  { record, plan, body, ready }: Dossier,
  hosts: Drivers['hosts'],
  timers: Timers,
): Promise<DeepReadonly<DossierAnswer>> {
  const { incarnation, transaction, release, sealedAt } = record;
  const { link, workload, upkeep } = hosts.on(plan.machine);
  // Falls back if the machine is silent, so that the checks of the records still run.
  const orElse = async <T>(asking: Promise<T>, instead: (because: string) => T): Promise<T> => {
    if (link === undefined) return asking;
    const answer = await within(timers, PATIENCE_MS, asking.then(ok, asRefused));
    if (answer === 'late') return instead(`${plan.machine} has not answered in time`);
    return answer.ok ? answer.value : instead(answer.refusal.reason);
  };
  const observe: WorkloadPort['observe'] = (...args) => orElse(workload.observe(...args), unknown);
  const [fullRelease, path, process] = await Promise.all([
    orElse<Outcome<SealedRelease> | null>(hosts.withLists(plan, release), () => null),
    orElse(upkeep.releaseDirectory(plan.target, release.release), () => '?'),
    body === null ? null : processAnswer(body, { observe }, plan.launch.endpoint?.socket === true),
  ]);
  return {
    incarnation,
    transaction,
    sealedAt: new Date(sealedAt.wallMs).toISOString(),
    directory: link === undefined || hosts.hasFilesHere(plan.machine) ? path : `${plan.machine}:${path}`,
    receipt: ready?.receipt ?? null,
    plan: withoutPasswords(plan),
    release: fullRelease?.ok === true ? fullRelease.value : release,
    process,
  };
}

/** The plan of an earlier version, or of a binding written by hand, may hold a password as text. */
function withoutPasswords(plan: Plan): Plan {
  const variables = Object.entries(plan.launch.environment).map(([name, value]) => {
    const isHidden = 'literal' in value && value.literal !== '' && looksSecret(name, value.literal);
    return [name, isHidden ? { literal: '(hidden)' } : value] as const;
  });
  return { ...plan, launch: { ...plan.launch, environment: Object.fromEntries(variables) } };
}

async function processAnswer(
  { handle, release, document }: NonNullable<Dossier['body']>,
  workload: Pick<WorkloadPort, 'observe'>,
  hasSocket: boolean,
): Promise<DossierAnswer['process']> {
  const main = mainProcess(handle.identity);
  if (main === null) return null;
  const { pid, startTime, controlGroup } = main;
  const observation = await workload.observe(handle, release);
  const runtime = observation.kind === 'seen' ? observation.value : null;
  return {
    observed: observation.kind,
    because: observation.kind === 'unknown' ? observation.because : null,
    pid,
    startTime,
    controlGroup,
    executable: runtime?.executable ?? null,
    argv: runtime?.argv ?? null,
    entry: runtime?.entry?.digest ?? null,
    endpoint: hasSocket ? null : document.endpoint,
  };
}
