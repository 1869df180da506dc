import { spawn } from 'node:child_process';
import type { RunnerGrant } from '@idunn/config';
import { ok, pause, refusal, refused, type Timers, withWindowsVariables } from '@idunn/kernel';
import { kernel32, windowsCalls, windowsError } from '@idunn/kernel/ownership';
import type { RunnerPort } from '@idunn/release';
import { windowsCommand } from '@idunn/system';
import { activeProcesses, createJob, endJob } from '../../runtime/windows/job.ts';
import { type Confinement, exitOf, type StepContext } from './confinement.ts';
import { stepEnvironment } from './environment.ts';
import { runStep, type StepSurroundings } from './step.ts';

const calls = windowsCalls('kernel32.dll', { AssignProcessToJobObject: 'int (intptr, intptr)' });
/** PROCESS_SET_QUOTA and PROCESS_TERMINATE. */
const MAY_ASSIGN = 0x101;
const [END_LOOKS, END_LOOK_MS] = [500, 20];
const NOT_STARTED = 127;

/**
 * Node cannot start a process inside a job object. So this starter waits for its orders, which are sent once it is in
 * the job.
 */
const STARTER = `
let orders = '';
process.stdin.setEncoding('utf8').on('data', (text) => (orders += text)).on('end', () => {
  const { program, words, ...options } = JSON.parse(orders);
  const fail = ({ code }) => (console.error(program, 'cannot be started:', code), process.exit(${NOT_STARTED}));
  process.on('uncaughtException', fail);
  require('node:child_process').spawn(program, words, { ...options, stdio: ['ignore', 1, 2] }).on('exit', process.exit);
});`;

/**
 * Runs steps as the agent's own user, without a sandbox. Each step has a job object that none of its processes can
 * leave. Windows ends the job when the agent exits, so no stage has leftovers from an earlier agent.
 */
export function createWindowsRunner(surroundings: StepSurroundings): RunnerPort {
  const confinement = inJob(surroundings.timers);
  return {
    endAll: () => Promise.resolve(),
    async run(request, signal, line) {
      if (request.grant.kind === 'host-native') return runStep(surroundings, confinement, request, signal, line);
      return notStarted(request.step.id, `Windows has no runner of kind "${request.grant.kind}", only "host-native"`);
    },
  };
}

const notStarted = (step: string, why: string) => refused(refusal('step-not-started', `Step ${step}: ${why}.`));

const inJob = (timers: Timers): Confinement<RunnerGrant> => ({
  async start(context) {
    const { requestId: name, step } = context.request;
    const command = windowsCommand(context.program, step.argv.slice(1));
    if ('fault' in command) return notStarted(step.id, command.fault);
    const job = createJob(name, { memoryBytes: null, processes: null });
    if (job === null) return notStarted(step.id, 'it runs already');
    const child = spawn(process.execPath, ['--eval', STARTER], { env: withWindowsVariables({}), windowsHide: true });
    const exit = exitOf(child);
    const fault = child.pid === undefined ? null : assign(job, child.pid);
    if (fault !== null) {
      child.kill();
      kernel32().CloseHandle(job);
      return notStarted(step.id, fault);
    }
    // Ignore write errors, because the exit status of a dead starter gives the cause.
    child.stdin
      .on('error', () => {})
      .end(JSON.stringify({ ...command, cwd: context.directory, env: environmentOf(context) }));
    return ok({
      child,
      exit,
      kill: () => endJob(name),
      async cleared() {
        endJob(name);
        const isEmpty = (): boolean => activeProcesses(name).kind === 'absent';
        for (let look = 0; look < END_LOOKS && !isEmpty(); look++) await pause(timers, END_LOOK_MS);
        const stuck = !isEmpty();
        kernel32().CloseHandle(job);
        return { contacted: [], note: null, stuck, ended: (ended) => ended };
      },
    });
  },
});

/** Assigns the process to the job. Returns the error, or `null` on success. */
function assign(job: number, pid: number): string | null {
  const starter = kernel32().OpenProcess(MAY_ASSIGN, 0, pid);
  if (starter === 0) return windowsError('OpenProcess').message;
  const isIn = calls().AssignProcessToJobObject(job, starter) !== 0;
  const fault = isIn ? null : windowsError('AssignProcessToJobObject').message;
  kernel32().CloseHandle(starter);
  return fault;
}

/** Programs on Windows look for their home and temporary directories under other names. */
function environmentOf({ grant, paths, request }: StepContext<RunnerGrant>): Record<string, string> {
  const { home, temporary } = paths;
  const places = { USERPROFILE: home, APPDATA: home, LOCALAPPDATA: home, TEMP: temporary, TMP: temporary };
  return withWindowsVariables({ ...stepEnvironment(grant, paths, request), ...places });
}
