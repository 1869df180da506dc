import type { CompanionPort, JobPort, LeasePort } from '@idunn/authority';
import { seen } from '@idunn/kernel';
import { fencingJoined } from '../../runtime/process/join/fence.ts';
import { PodExecs } from '../exec/execs.ts';
import type { ClusterContext } from '../sets/context.ts';
import type { SetDriver } from '../sets/driver.ts';
import { createPodCompanions } from './companions.ts';
import { createPodJobs } from './jobs.ts';

export interface PodTaskPorts {
  readonly workload: SetDriver & CompanionPort;
  readonly jobs: JobPort;
  readonly exec: Pick<PodExecs, 'start'>;
  readonly lease: LeasePort;
}

/** Adds companions, jobs and `exec` to a cluster's driver. All three end before their activation's lease moves. */
export function podTaskPorts(shared: ClusterContext, driver: SetDriver, lease: LeasePort): PodTaskPorts {
  const context = { ...shared, podLogs: driver.podLogs };
  const companions = createPodCompanions(context);
  const exec = new PodExecs(context);
  return {
    workload: {
      ...driver,
      ...companions,
      subscribe(listener) {
        for (const port of [driver, companions]) port.subscribe(listener);
      },
    },
    jobs: createPodJobs(context),
    exec,
    lease: fencingJoined(lease, {
      // If a job or companion survives the stop, moving the lease locks out its database role (K5).
      async withoutJoined(activation, graceMs, move) {
        const names = await companions.joined(activation);
        await Promise.all([exec.fence(activation), companions.stopCompanions(activation, names, graceMs)]);
        return seen(await move());
      },
    }),
  };
}
