// Kills the processes that a terminal has left in a container. Docker leaves a shell's jobs running when the shell
// ends, and gives them no control group of their own.
import { isErrno } from '@idunn/kernel';
import { kernelFile } from '@idunn/system';
import { processIds, readEnvironment } from '@idunn/system/linux/proc';

/** This variable carries the command's id. Even a process that leaves the terminal's session inherits it. */
export const TERMINAL_VARIABLE = 'IDUNN_TERMINAL';
/** The search is repeated up to this often, because a process may fork between being found and being killed. */
const SEARCHES_LIMIT = 20;

interface TerminalProcesses {
  readonly run: string;
  readonly container: string;
  /** The shell's pid, which is the id of its session. `null` if that number may have been reused. */
  readonly session: number | null;
}

/** Kills the processes of a container that were started in one terminal. */
export async function killLeftovers(terminal: TerminalProcesses): Promise<void> {
  const killed = new Set<number>();
  for (let searches = 0; searches < SEARCHES_LIMIT; searches += 1) {
    const before = killed.size;
    for (const pid of processIds()) {
      if (killed.has(pid) || !(await belongsTo(terminal, pid))) continue;
      killed.add(pid);
      try {
        process.kill(pid, 'SIGKILL');
      } catch (error) {
        if (!isErrno(error, 'ESRCH', 'EPERM')) throw error;
      }
    }
    if (killed.size === before) return;
  }
}

async function belongsTo({ run, container, session }: TerminalProcesses, pid: number): Promise<boolean> {
  if (container === '' || !kernelFile(`/proc/${pid}/cgroup`).includes(container)) return false;
  if (Number(/^NSsid:\s+(\d+)/m.exec(kernelFile(`/proc/${pid}/status`))?.[1]) === session) return true;
  const variable = await readEnvironment(pid, TERMINAL_VARIABLE);
  return variable !== 'unreadable' && variable.value === run;
}
