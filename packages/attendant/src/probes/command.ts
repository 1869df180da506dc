import type { ChildProcess } from 'node:child_process';
import { killGroup, OWN_GROUP } from '@idunn/kernel';
import { spawnWithoutFork } from '@idunn/kernel/spawn';
import type { AttendedProbe, Machine } from '@idunn/workload/attending';
import { LIMITS } from '../limits.ts';
import { bad, good, type ProbeResult } from '../model/reading.ts';

export type CommandProbe = Extract<AttendedProbe, { kind: 'command' }>;

/**
 * Runs a command the way the program itself would be run, in its own process group. The whole group is killed when the
 * probe ends. The exit code is the reading.
 */
export function probeCommand(probe: CommandProbe, timeoutMs: number, machine: Machine): Promise<ProbeResult> {
  const [program = '', ...args] = probe.argv;
  return new Promise((resolve) => {
    let output = '';
    let bytes = 0;
    let verdict: ProbeResult | null = null;
    const child = begin(program, args, probe);
    const finish = (finding: ProbeResult): void => {
      withdraw();
      for (const stream of [child.stdout, child.stderr]) stream?.destroy();
      resolve({ ...finding, body: output });
    };
    const endAs = (finding: ProbeResult): void => {
      if (verdict !== null) return;
      verdict = finding;
      withdraw();
      endGroup(child);
      // A process that cannot be killed delays only its own target.
      withdraw = machine.after(LIMITS.commandEndMs, () => finish(finding));
    };
    let withdraw = machine.after(timeoutMs, () => endAs(bad(`${program} did not end within ${timeoutMs} ms`)));
    const take = (chunk: Buffer): void => {
      bytes += chunk.length;
      if (output.length < LIMITS.bodyBytes) output += chunk.toString('utf8');
      if (bytes > LIMITS.outputBytes) endAs(bad(`${program} wrote more than ${LIMITS.outputBytes} bytes`));
    };
    child.stdout?.on('data', take);
    child.stderr?.on('data', take);
    child.on('error', (error) => finish(verdict ?? bad(`${program} cannot be started: ${error.message}`)));
    child.on('exit', (code, signal) => {
      verdict ??= judged(program, code, signal);
      withdraw();
      endGroup(child);
      // The last output is still in the pipes. A process that left the group may hold them open.
      withdraw = machine.after(LIMITS.outputEndMs, () => finish(verdict as ProbeResult));
    });
    child.on('close', () => verdict !== null && finish(verdict));
  });
}

function begin(program: string, args: readonly string[], { cwd, environment }: CommandProbe): ChildProcess {
  return spawnWithoutFork(program, args, {
    cwd,
    env: { ...environment },
    ...OWN_GROUP,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

function judged(program: string, code: number | null, signal: string | null): ProbeResult {
  if (code === 0) return good(`${program} ended with 0`, { status: 0 });
  return bad(code === null ? `${program} was ended by ${signal}` : `${program} ended with ${code}`, { status: code });
}

/** The group's id is the child's pid. No other process can get that id while a member of the group is alive. */
function endGroup(child: ChildProcess): void {
  try {
    killGroup(child);
  } catch {
    // No process in the group can be signalled.
  }
}
