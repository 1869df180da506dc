import { mkdir } from 'node:fs/promises';
import { release, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import type { Directories } from '@idunn/config';
import {
  checkTasksOff,
  createWindowsDriver,
  createWindowsRunner,
  findWindowsProgram,
  installTask,
  isTrappedInJob,
  keptRunning,
  removeTask,
  runsOnWindows,
  schedulerIn,
  taskState,
} from '@idunn/drivers/windows';
import { type Outcome, ok, type Refusal, refusal, refused, windowsDirectory } from '@idunn/kernel';
import { KOFFI, koffiPath, makePrivate, ownSid, PathTrust, pipeNameOf } from '@idunn/kernel/ownership';
import { type AgentCheck, DISMISSED, type HostSystem, type SystemEnvironment } from './port.ts';

export function lacksKoffi(folder: string): Refusal | null {
  if (koffiPath() !== null) return null;
  const remedy = `Run: npm install --prefix "${join(folder, 'native')}" --ignore-scripts ${KOFFI}`;
  return refusal('windows-koffi-missing', `The agent needs ${KOFFI} to call Windows.`, { remedy });
}

const taskOf = (name: string): string => `idunn-agent-${name}`;

export function windowsSystem(environment: SystemEnvironment): HostSystem {
  const systemRoot = windowsDirectory();
  const scheduler = schedulerIn(systemRoot);
  const isTrapped = isTrappedInJob();
  return {
    platform: 'windows',
    describe: () => `Windows ${release()}`,
    socketPath: (runtime, name) => join(runtime, name),
    presencePath: (runtime, activation) =>
      pipeNameOf(join(runtime, activation ? `presence-${activation}` : 'presence')),
    prepare,
    findProgram: (name) => findWindowsProgram(name, environment['PATH']),
    async drivers({ options, stages, digests, log }) {
      if (isTrapped) log('agent', TRAPPED);
      return {
        workload: createWindowsDriver({ ...options, digests }),
        runner: createWindowsRunner({ ...options, stages }),
        machineFacts: { endsProvable: () => true },
        accepts: runsOnWindows,
      };
    },
    async install({ name, argv }) {
      const task = { name: taskOf(name), user: ownSid(), systemRoot, argv: keptRunning(argv, [0, DISMISSED]) };
      const installed = await installTask(scheduler, task);
      return installed.ok
        ? ok([`The task ${task.name} starts the agent now, and at each logon of ${userInfo().username}.`])
        : installed;
    },
    async uninstall(name) {
      const removed = await removeTask(scheduler, taskOf(name));
      return removed.ok ? ok([`The task ${taskOf(name)} is ended and removed.`]) : removed;
    },
    checkReplaced: (names) => checkTasksOff(scheduler, names),
    async checks(name) {
      const checks: AgentCheck[] = [
        { check: 'sandbox', verdict: 'note', detail: 'build steps run without a sandbox, as this user' },
      ];
      if (isTrapped) checks.push({ check: 'job', verdict: 'note', detail: TRAPPED, remedy: INSTALL });
      if (name === null) return checks;
      const state = await taskState(scheduler, taskOf(name));
      const how = state.kind === 'seen' ? state.value : 'not readable';
      const start = { check: 'start', detail: `the task ${taskOf(name)} is ${how}` };
      return [
        ...checks,
        how === 'enabled' ? { ...start, verdict: 'good' } : { ...start, verdict: 'note', remedy: INSTALL },
      ];
    },
  };
}

const TRAPPED = 'whatever started this agent holds it in a job object; the programs end when that job is closed';
const INSTALL = 'Run the agent’s install command.';

/** Creates the directories as private ones. Files created in them inherit that access control list. */
async function prepare(directories: Directories): Promise<Outcome<unknown>> {
  const [top, paths] = [dirname(directories.runtime), Object.values(directories)];
  if ((await mkdir(top, { recursive: true })) !== undefined) makePrivate(top);
  for (const path of paths) if ((await mkdir(path, { recursive: true })) !== undefined) makePrivate(path);
  const untrusted = await new PathTrust(-1).checkAll(paths);
  if (untrusted === null) return ok(null);
  const remedy = `Name another directory in agent.toml, or ${untrusted.mend}`;
  return refused(refusal('fleet-untrusted', `${top} is not used: ${untrusted.because}.`, { remedy }));
}
