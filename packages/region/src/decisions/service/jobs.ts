import type { JobProgress } from '@idunn/authority';
import { type Claim, lossOfTake, type Source } from '../../model/claim.ts';
import { FORMAT_3 } from '../../model/member.ts';
import { known, peerOf, type ServiceEvidence } from './evidence.ts';

/**
 * The time up to which the taken data is complete. The start of the loss is preferred to the copy's time, because the
 * copy of an unchanged store is old but lacks nothing.
 */
export const dataUntilMs = (claim: Claim): number | null =>
  lossOfTake(claim)?.fromMs ?? claim.source?.copy?.untilMs ?? null;

/**
 * The progress of jobs that a home reports. Until the service has settled here, it comes from the claim, because this
 * machine's own record may be from an earlier time as its home.
 */
export function ownJobs(e: ServiceEvidence, claim: Claim): Pick<Source, 'jobs'> {
  const jobs = claim.settled ? known(e.local)?.jobs : claim.source?.jobs;
  return jobs === undefined || (e.floor ?? 1) < FORMAT_3 ? {} : { jobs };
}

/**
 * The progress of jobs from the old home's last beat. A run that ended after `untilMs` counts as unfinished, because
 * its writes may be lost.
 */
export function survivingJobs(e: ServiceEvidence, claim: Claim, untilMs: number): Pick<Source, 'jobs'> {
  const services = peerOf(e, claim.home?.member ?? null)?.beat?.services;
  const reported = services?.find(({ service, stamp }) => service === claim.service && stamp === claim.stamp)?.jobs;
  if (reported === undefined) return {};
  const jobs: JobProgress = {};
  for (const [id, job] of Object.entries(reported)) {
    jobs[id] = (job.endedAtMs ?? 0) > untilMs ? { ...job, endedAtMs: null } : job;
  }
  return { jobs };
}
