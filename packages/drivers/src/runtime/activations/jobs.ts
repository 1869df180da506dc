import type { JobEnd, JobPort, JobProcess } from '@idunn/authority';
import { type Outcome, ok } from '@idunn/kernel';
import type { JoinedProcess, Joining, JoinRequest } from '../supervisor/joining.ts';

type Workload = Pick<Joining, 'joined'> & { join(request: JoinRequest): Promise<Outcome<JoinedProcess>> };

/** How many job results are kept for repeated requests. */
const ENDS_LIMIT = 1_024;

/** A job is a process that joins its activation under the job's name. */
export function createJobs(workload: Workload): JobPort {
  /** Keep each job until its result is requested. Otherwise a quick job's exit status would be lost. */
  const started = new Map<string, JoinedProcess>();
  const ends = new Map<string, JobEnd>();
  const keyOf = ({ activation, job }: JobProcess): string => `${activation}/${job}`;
  const running = async ({ activation, job }: JobProcess): Promise<JoinedProcess | undefined> =>
    (await workload.joined(activation)).find(({ name }) => name === job);
  const find = async (asked: JobProcess): Promise<JoinedProcess | undefined> =>
    started.get(keyOf(asked)) ?? (await running(asked));
  return {
    async start({ job, ...request }) {
      const joined = await workload.join({ ...request, name: job, environment: { IDUNN_JOB: job } });
      if (!joined.ok) return joined;
      started.set(keyOf({ activation: request.activation.activation, job }), joined.value);
      return ok('started');
    },
    runs: async (asked) => (await running(asked)) !== undefined,
    async ended(asked): Promise<JobEnd> {
      const { attempt = '' } = asked;
      const process = ends.has(attempt) ? undefined : await find(asked);
      const exit = (await process?.ended) ?? null;
      const end = ends.get(attempt) ?? { exit, isCutOff: process?.wasCutOff() ?? false };
      if (started.get(keyOf(asked)) === process) started.delete(keyOf(asked));
      if (attempt !== '') ends.set(attempt, end);
      for (const oldest of ends.keys()) if (ends.size > ENDS_LIMIT) ends.delete(oldest);
      return end;
    },
    async stop(asked, graceMs) {
      const stopped = await (await find(asked))?.stop(graceMs);
      if (stopped?.kind === 'unknown') throw new Error(`the job ${asked.job} may live on: ${stopped.because}`);
    },
  };
}
