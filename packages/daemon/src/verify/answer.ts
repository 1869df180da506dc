import type { WorkloadPort } from '@idunn/authority';
import type { DeepReadonly, DossierAnswer } from '@idunn/client';
import { mainProcess } from '@idunn/readiness';
import { releaseDirectory } from '@idunn/release';
import type { Dossier } from './dossier.ts';

/** A dossier as the API tells it, with the process as it is observed at this moment. */
export async function dossierAnswer(
  { record, plan, body, ready }: Dossier,
  releases: string,
  workload: Pick<WorkloadPort, 'observe'>,
): Promise<DeepReadonly<DossierAnswer>> {
  const { incarnation, transaction, release, sealedAt } = record;
  return {
    incarnation,
    transaction,
    sealedAt: new Date(sealedAt.wallMs).toISOString(),
    directory: releaseDirectory(releases, release.release),
    receipt: ready?.receipt ?? null,
    plan,
    release,
    process: body === null ? null : await processAnswer(body, workload, plan.launch.endpoint?.socket === true),
  };
}

async function processAnswer(
  { handle, release, document }: NonNullable<Dossier['body']>,
  workload: Pick<WorkloadPort, 'observe'>,
  hasSocket: boolean,
): Promise<NonNullable<DossierAnswer['process']>> {
  const { pid, startTime, controlGroup } = mainProcess(handle.identity);
  const seen = await workload.observe(handle, release);
  const runtime = seen.kind === 'seen' ? seen.value : null;
  return {
    observed: seen.kind,
    because: seen.kind === 'unknown' ? seen.because : null,
    pid,
    startTime,
    controlGroup,
    executable: runtime?.executable ?? null,
    argv: runtime?.argv ?? null,
    entry: runtime?.entry?.digest ?? null,
    endpoint: hasSocket ? null : document.endpoint,
  };
}
