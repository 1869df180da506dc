import type { JobPort, JobRequest, LeasePort, WorkloadPort } from '@idunn/authority';
import { fencingJoined } from '@idunn/drivers';
import type { ProjectDriver } from '@idunn/drivers/compose';
import { ok, seen } from '@idunn/kernel';

interface JobPorts {
  readonly workload: WorkloadPort;
  readonly lease: LeasePort;
  readonly jobs?: JobPort;
}

/**
 * Adds the jobs of projects to those of programs. The lease then moves only while no job of a program runs (I1), and
 * none in a container of its own (C1). `opened` gives nothing on a machine without a project.
 */
export function withProjectJobs(programs: JobPorts, opened: () => ProjectDriver | undefined): JobPorts {
  if (programs.jobs === undefined) return programs;
  const { jobs: ofPrograms, workload, lease } = programs;
  const portOf = (activation: string): Omit<JobPort, 'start'> => {
    const jobs = opened()?.jobs;
    return jobs?.has(activation) ? jobs : ofPrograms;
  };

  async function holdsLease({ state, activation: { activation } }: JobRequest): Promise<boolean> {
    const rows = state && (await lease.read(state));
    return rows?.kind === 'seen' && Object.values(rows.value).every((row) => row.activation === activation);
  }

  return {
    workload: {
      ...workload,
      async stopCompanions(activation, names, graceMs) {
        const projects = opened();
        const target = projects?.notes.of(activation)?.target;
        if (projects && target !== undefined) return projects.jobs.cutOff({ target, activation }, names, graceMs);
        return workload.stopCompanions?.(activation, names, graceMs) ?? ok('stopped');
      },
    },
    lease: fencingJoined(lease, {
      withoutJoined: async (activation, graceMs, act) =>
        opened()?.jobs.withoutJoined(activation, graceMs, act) ?? seen(await act()),
    }),
    jobs: {
      start: (request) =>
        (request.bound && opened()?.jobs.start(request, () => holdsLease(request))) ?? ofPrograms.start(request),
      runs: (process) => portOf(process.activation).runs(process),
      ended: (process) => portOf(process.activation).ended(process),
      stop: (process, graceMs) => portOf(process.activation).stop(process, graceMs),
      acceptsBound: async () => ok('accepted'),
    } satisfies Required<JobPort>,
  };
}
