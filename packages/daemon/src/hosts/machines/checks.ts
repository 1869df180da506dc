import type { DoctorCheck, MachineAnswer, MachineList } from '@idunn/client';
import { plural, silence } from '@idunn/client/words';

const check = (name: string, verdict: DoctorCheck['verdict'], detail: string, remedy: string | null = null) => ({
  check: name,
  verdict,
  detail,
  remedy,
});

/** False for a removed machine without targets, which appears only in `idunn machine list`. */
export const isInUse = ({ state, targets }: MachineAnswer): boolean => state !== 'removed' || targets.length > 0;

/** The `idunn doctor` checks for machines with an agent. Empty if the fleet has none. */
export function machineChecks(list: MachineList | undefined, nowMs: number): DoctorCheck[] {
  if (list === undefined) return [];
  const machines = list.machines.filter(isInUse);
  return [...listenerChecks(list), ...machines.flatMap((one) => [...stateChecks(one, nowMs), ...sandboxChecks(one)])];
}

function listenerChecks({ listener, dropped, machines }: MachineList): DoctorCheck[] {
  const name = 'agent listener';
  if (listener === null) {
    const isNeeded = machines.some(({ state }) => state !== 'removed');
    const remedy = 'Give [machines] in fleet.toml an address.';
    return isNeeded ? [check(name, 'bad', 'there is none, so no agent can attach', remedy)] : [];
  }
  const { url, problem } = listener;
  if (problem !== null) return [check(name, 'bad', problem.reason, problem.remedy)];
  const detail = `listens on ${url}${url.startsWith('ws:') ? '; messages are signed, but not encrypted' : ''}`;
  if (dropped === 0) return [check(name, 'good', detail)];
  const remedy = 'If the number keeps rising, find out who else connects to that address.';
  return [check(name, 'note', `${detail}; it has dropped ${plural(dropped, 'message')}`, remedy)];
}

function stateChecks(machine: MachineAnswer, nowMs: number): DoctorCheck[] {
  const { name, system, agentVersion, silentSince, invitedUntil, targets } = machine;
  const about = `machine ${name}`;
  switch (machine.state) {
    case 'attached':
      return [check(about, 'good', `attached: ${system}, agent ${agentVersion}, ${plural(targets.length, 'target')}`)];
    case 'silent': {
      const detail = silentSince === null ? 'silent' : `silent for ${silence(silentSince, nowMs)}`;
      return [check(about, 'unknown', detail, `Look at ${name}’s network and agent.`)];
    }
    case 'invited': {
      const remedy = invitedUntil === null ? `Run idunn machine add ${name} for a new code.` : 'Run the join there.';
      return [check(about, 'note', 'invited, and no agent has joined', remedy)];
    }
    case 'removed': {
      const remedy = `Once nothing runs there, say so: idunn machine remove ${name} --destroyed`;
      return machine.destroyed
        ? []
        : [check(about, 'unknown', `removed; ${targets.join(', ')} may still run there`, remedy)];
    }
  }
}

function sandboxChecks({ name, state, system }: MachineAnswer): DoctorCheck[] {
  if (state === 'removed' || !/^windows/i.test(system ?? '')) return [];
  const detail = 'on Windows, build steps run without a sandbox, as the agent’s user';
  return [
    check(`builds on ${name}`, 'note', detail, 'Deploy there only from repositories that you trust with that user.'),
  ];
}
