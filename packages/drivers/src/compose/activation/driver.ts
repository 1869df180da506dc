import { createWorkloadDriver, type WorkloadDriver } from '../../runtime/activations/driver.ts';
import type { WorkloadDriverOptions } from '../../runtime/activations/options.ts';
import type { ComposeContext } from '../context.ts';
import { ProjectJobs } from '../jobs/project-jobs.ts';
import type { ActivationHost } from './context.ts';
import { ActivationNotes } from './notes.ts';
import { createProjectSupervisor, type ProjectHandle, type ProjectSupervisor } from './supervisor.ts';

export type ProjectDriver = WorkloadDriver<ProjectHandle> &
  Pick<ProjectSupervisor, 'grant' | 'stopKept' | 'removeStopped' | 'awaited' | 'isBeingStopped' | 'serveCanary'> & {
    readonly notes: ActivationNotes;
    readonly jobs: ProjectJobs;
  };

/** The workload driver of Compose projects. Its activations have their directories beside those of programs. */
export async function openProjectDriver(
  compose: ComposeContext,
  options: WorkloadDriverOptions,
  host: ActivationHost,
): Promise<ProjectDriver> {
  const notes = new ActivationNotes(options.roots.runtime);
  await notes.load(compose.clock.bootId);
  const supervisor = createProjectSupervisor({ ...host, compose, notes });
  // No container sees its activation's directory. No activation needs a port, because containers have their own
  // network.
  const driver = createWorkloadDriver({ ...options, remoteDirectory: '/' }, supervisor);
  const jobs = new ProjectJobs(compose, notes);
  await jobs.load();
  return {
    ...driver,
    notes,
    jobs,
    grant: supervisor.grant,
    // Containers outlive an activation, so no stop of containers proves that its jobs have ended.
    stopKept: async (target, graceMs, next) =>
      (await jobs.endOrphans(target, graceMs)) ?? supervisor.stopKept(target, graceMs, next),
    removeStopped: supervisor.removeStopped,
    serveCanary: supervisor.serveCanary,
    awaited: supervisor.awaited,
    isBeingStopped: supervisor.isBeingStopped,
    stop: (handle, graceMs, next) =>
      jobs.stopping(handle.activation, graceMs, () => supervisor.stop(handle, graceMs, next)),
    close() {
      jobs.close();
      driver.close();
    },
    async mint(request) {
      const { activation, expected, launch, state, health } = request;
      if (state === null) throw new TypeError('a project has a state');
      const minted = await driver.mint(request);
      if (!minted.ok) return minted;
      const { target, release, runtime } = expected;
      await notes.create({
        schema: 'idunn.project-activation/v1',
        activation,
        target,
        release,
        launch,
        state,
        health,
        executable: runtime.executable,
        bootId: compose.clock.bootId,
        phase: 'minted',
        ...(expected.replica !== undefined && { replica: expected.replica }),
      });
      return minted;
    },
  };
}
