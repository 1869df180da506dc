// Finds and kills the processes that a terminal or a job has started in a container. Docker leaves them running when
// the command ends, and gives them no control group of their own.
import { isErrno } from '@idunn/kernel';
import { kernelFile } from '@idunn/system';
import { hasOtherThreads, type ProcessStat, processIds, readEnvironment, readStat } from '@idunn/system/linux/proc';
import { closureOf } from '../run/services.ts';

/** This variable carries the command's id. Even a process that leaves the terminal's session inherits it. */
export const TERMINAL_VARIABLE = 'IDUNN_TERMINAL';
/** The search is repeated up to this often, because a process may fork between being found and being killed. */
const SEARCHES_LIMIT = 20;

export interface ExecProcesses {
  /** The variable that has the value `run` in the command's environment. */
  readonly variable: string;
  readonly run: string;
  readonly container: string;
  /** The command's pid, which is the id of its session. `null` if that is unknown. */
  readonly session: number | null;
  /** The command has ended, so a process with its pid is another one. */
  readonly isLeaderGone?: boolean;
  /**
   * The start time of each process that a search has found, by pid. Each search adds to it. A child with neither the
   * session nor the variable, as under `su -`, is then still found after a signal has ended its parent.
   */
  readonly found?: Map<number, string>;
}

export function signalProcess(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (!isErrno(error, 'ESRCH', 'EPERM')) throw error;
  }
}

/** Kills the processes of a container that were started by one command. */
export async function killLeftovers(exec: ExecProcesses): Promise<void> {
  const killed = new Set<number>();
  for (let searches = 0; searches < SEARCHES_LIMIT; searches += 1) {
    const found = (await findLeftovers(exec)).filter((pid) => !killed.has(pid));
    if (found.length === 0) return;
    for (const pid of found) {
      killed.add(pid);
      signalProcess(pid, 'SIGKILL');
    }
  }
}

/** The living processes that have the command's session or variable, and their descendants. */
export async function findLeftovers(exec: ExecProcesses): Promise<readonly number[]> {
  const processes = processesIn(exec.container);
  const session = exec.isLeaderGone === true && processes.has(exec.session ?? 0) ? null : exec.session;
  const marked: number[] = [];
  for (const [pid, { startTime }] of processes)
    if (exec.found?.get(pid) === startTime || (await isMarked({ ...exec, session }, pid))) marked.push(pid);
  const childrenOf = (pid: string): string[] =>
    [...processes].flatMap(([child, { parent }]) => (String(parent) === pid ? String(child) : []));
  const leftovers = [...closureOf(marked.map(String), childrenOf)].map(Number);
  for (const [pid, { startTime }] of processes) if (leftovers.includes(pid)) exec.found?.set(pid, startTime);
  return leftovers;
}

/** The processes in a container, by pid. Zombies are left out, because many images never reap them. */
function processesIn(container: string): ReadonlyMap<number, ProcessStat> {
  const processes = new Map<number, ProcessStat>();
  for (const pid of container === '' ? [] : processIds()) {
    const stat = kernelFile(`/proc/${pid}/cgroup`).includes(container) ? readStat(pid) : null;
    if (stat?.kind === 'seen' && (stat.value.state !== 'Z' || hasOtherThreads(pid))) processes.set(pid, stat.value);
  }
  return processes;
}

async function isMarked({ variable, run, session }: ExecProcesses, pid: number): Promise<boolean> {
  if (Number(/^NSsid:\s+(\d+)/m.exec(kernelFile(`/proc/${pid}/status`))?.[1]) === session) return true;
  const found = await readEnvironment(pid, variable);
  return found !== 'unreadable' && found.value === run;
}
