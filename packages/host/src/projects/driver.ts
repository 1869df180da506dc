// The driver of Compose projects: their activations, their channel, and what they leave on the machine.
import { absent, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { DriverUpkeep, DriverWorkload, ServiceDriver } from '../drivers/port.ts';
import { completeChannel, completeWorkload } from '../drivers/programs.ts';
import type { WatchedProjects } from './containers.ts';
import type { ProjectData } from './data.ts';
import type { ProjectDispatch } from './dispatch.ts';
import type { Projects } from './projects.ts';
import type { ProjectRuntime } from './runtime.ts';

interface Parts {
  readonly projects: Projects;
  readonly dispatch: ProjectDispatch;
  readonly watched: WatchedProjects;
  readonly data: Pick<ProjectData, 'dropSnapshot'>;
  /** Audits and removes releases, logs and state roots, which a project has like any other service. */
  readonly files: DriverUpkeep;
}

export const projectDriver = (parts: Parts): ServiceDriver => ({
  workload: workloadOf(parts),
  channel: channelOf(parts),
  upkeep: upkeepOf(parts),
});

/** A call about an activation reaches this driver only while the runtime is open. */
function runtimeOf(dispatch: ProjectDispatch): ProjectRuntime {
  const runtime = dispatch.opened();
  if (runtime === undefined) throw new TypeError('an activation of a project without its runtime');
  return runtime;
}

function workloadOf({ dispatch, watched }: Parts): DriverWorkload {
  const own = (): DriverWorkload => completeWorkload(runtimeOf(dispatch).driver);
  return {
    mint: async (request) => (await dispatch.open()).driver.mint(request),
    async start(request) {
      const started = await (await dispatch.open()).driver.start(request);
      if (started.ok) await watched.follow(request);
      return started;
    },
    rehearse: async ({ target }) =>
      refused(refusal('rehearsal-failed', `${target} is rehearsed only together with its snapshot.`)),
    strayDatabases: async () => [],
    observe: (...request) => own().observe(...request),
    confirm: (...request) => own().confirm(...request),
    disagreement: (handle) => own().disagreement(handle),
    stop: (...request) => own().stop(...request),
    watch: (handle) => own().watch(handle),
    find: (...request) => own().find(...request),
    isParentGone: async () => false,
    retire: (...request) => own().retire(...request),
    async logTail(target, activation, lines, process) {
      const tail = await own().logTail(target, activation, lines, process);
      return process === undefined ? watched.withContainerLines(target, tail, lines) : tail;
    },
    startWarnings: async (activation) => runtimeOf(dispatch).driver.notes.of(activation)?.running?.warnings ?? [],
    secretsChanged: (...request) => own().secretsChanged(...request),
    lastExit: (activation) => own().lastExit(activation),
    wasOutOfMemory: (activation) => own().wasOutOfMemory(activation),
    stopKept: async (...request) => (await dispatch.open()).driver.stopKept(...request),
    removeStopped: async (target) => (await dispatch.open()).driver.removeStopped(target),
    running: async (target) => (dispatch.opened() ? own().running(target) : absent),
    launched: async () => (dispatch.opened() ? own().launched() : absent),
    subscribe: (listener) => void dispatch.listeners.workload.push(listener),
  };
}

function channelOf({ dispatch }: Parts): ServiceDriver['channel'] {
  const own = (): ServiceDriver['channel'] => completeChannel(runtimeOf(dispatch).channel);
  return {
    open: (handle) => own().open(handle),
    presence: (activation) => own().presence(activation),
    listened: (activation) => own().listened(activation),
    echo: (...request) => own().echo(...request),
    relinquish: (...request) => own().relinquish(...request),
    withdraw: (...request) => own().withdraw(...request),
    grant: (...request) => own().grant(...request),
    lastReading: (activation) => own().lastReading(activation),
    close: (activation) => own().close(activation),
    // The daemon attends a project itself, so there is no helper to start.
    prepareToAttend: async () => {},
    subscribe: (listener) => void dispatch.listeners.channel.push(listener),
  };
}

const upkeepOf = ({ projects, dispatch, data, files }: Parts): DriverUpkeep => ({
  attended: async (target) => dispatch.opened()?.channel.attended(target) ?? [],
  async audit(target, { activation = '', ...release }, signal) {
    const { website } = runtimeOf(dispatch).driver.notes.of(activation)?.running ?? {};
    return { ...(await files.audit(target, release, signal)), ...(website && { backend: website }) };
  },
  async removeState(target, state) {
    await data.dropSnapshot(target, state);
    return files.removeState(target, state);
  },
  async removeFiles(target, left) {
    await data.dropSnapshot(target, left.state);
    const [{ driver, context }, runtime] = [await projects.load(), await dispatch.open()];
    const removed = await driver.removeFromEngine(context, target);
    const closed = removed.ok ? await dispatch.closePorts(target) : removed;
    if (!closed.ok) return closed;
    for (const note of runtime.driver.notes.all()) {
      if (note.target === target) await runtime.driver.retire(target, note.activation);
    }
    const erased = await files.removeFiles(target, left);
    if (erased.ok) await removeTree(driver.projectDirectory(context, target));
    return erased;
  },
});
