import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';

const PTRACE_SCOPE = '/proc/sys/kernel/yama/ptrace_scope';

/** Why system calls cannot be counted here; `false` when they can. */
export const NO_STRACE: string | false = whyNot();

/** How often each system call was made, by its name. */
export type Syscalls = Readonly<Record<string, number>>;

/**
 * Counts the system calls of all threads of some processes while `act` runs. A child counts until its `execve`.
 * Unlike times, these counts hardly change with the load of the machine.
 */
export async function countSyscalls(pids: readonly number[], act: () => Promise<unknown>): Promise<Syscalls> {
  const attach = pids.map((pid) => `--attach=${pid}`);
  const words = ['--follow-forks', '--detach-on=execve', '--summary-only', '--summary-columns=calls,name', ...attach];
  const strace = spawn('strace', words, { stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(strace, 'close');
  const attached = Promise.withResolvers<void>();
  let output = '';
  strace.stderr.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    if (pids.every((pid) => output.includes(`Process ${pid} attached`))) attached.resolve();
    if (output.includes('attach: ptrace')) attached.reject(new Error(output));
  });
  try {
    await Promise.race([attached.promise, closed.then(() => Promise.reject(new Error(`strace ended: ${output}`)))]);
    await act();
  } finally {
    strace.kill('SIGINT');
    await closed;
  }
  const rows = [...output.matchAll(/^ *(\d+) (?!total$)(\w+)$/gm)];
  return Object.fromEntries(rows.map(([, calls, name]) => [name, Number(calls)]));
}

/** The sum of the calls whose name matches. */
export const callsOf = (syscalls: Syscalls, names: RegExp): number =>
  Object.entries(syscalls).reduce((sum, [name, calls]) => sum + (names.test(name) ? calls : 0), 0);

function whyNot(): string | false {
  if (spawnSync('strace', ['--version']).status !== 0) return 'strace is not installed';
  const isRestricted = existsSync(PTRACE_SCOPE) && readFileSync(PTRACE_SCOPE, 'utf8').trim() !== '0';
  return isRestricted && process.getuid?.() !== 0 && 'only root may trace a running process here';
}
