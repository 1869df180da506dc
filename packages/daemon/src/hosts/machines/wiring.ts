import { askedEntry, type EngineApi, type Requester } from '@idunn/authority';
import type { MachineAnswer, RefusalAnswer, TargetMachine } from '@idunn/client';
import { machineName } from '@idunn/config';
import { type Code, ok, refusal, refused } from '@idunn/kernel';
import type { MachineParts } from '../../access/api/machine-routes.ts';
import type { DaemonContext } from '../../core/context.ts';
import { listRecords } from '../../core/records.ts';
import type { Clusters } from '../clusters/clusters.ts';
import { clusterState } from '../clusters/views.ts';
import type { Agents } from './agents.ts';
import type { MachineRecord } from './record.ts';
import { whyMachineRefuses } from './refusals.ts';

/** Maximum number of machine records, including removed machines. */
const MACHINES_LIMIT = 1_000;

const FRESH = {
  schema: 'idunn.machine/v1',
  invitation: null,
  publicKey: null,
  greeting: null,
  heardAtMs: null,
  removed: null,
  signers: [],
} as const;

const hubCode = () => import('./hub.ts');
const instant = (ms: number | null): string | null => (ms === null ? null : new Date(ms).toISOString());
const refuse = (code: Code, reason: string, remedy?: string) =>
  refused(refusal(code, reason, remedy === undefined ? {} : { remedy }));

/** Implements `idunn machine` and the machine fields of a status. Never waits for a machine. */
export function machineParts(
  context: DaemonContext,
  agents: Agents,
  engine: Pick<EngineApi, 'machineOf'>,
  clusters?: Clusters,
): MachineParts {
  const { fleet, machines, store } = context;
  const { clock, ids } = context.machine;
  const historyEntries = (by: Requester, verb: string, body: { name: string; destroyed?: boolean }) => [
    askedEntry(by, { kind: `machine.${verb}`, subject: body.name, atMs: clock.wallMs(), body }),
  ];

  const isOn = (name: string, target: string): boolean => engine.machineOf(target) === name;

  function stateOf({ name, publicKey }: MachineRecord): TargetMachine {
    const linkState = agents.at(name)?.link.standing() ?? { kind: 'removed' };
    if (linkState.kind !== 'silent') return { name, state: linkState.kind, silentSince: null };
    if (publicKey === null) return { name, state: 'invited', silentSince: null };
    return { name, state: 'silent', silentSince: instant(agents.running?.wallMsOf(linkState.sinceMs) ?? null) };
  }

  return {
    async add(name, by, publicKey) {
      const named = machineName.safeParse(name);
      if (!named.success) return refuse('machine-name-invalid', `The name of ${named.error.issues[0]?.message}.`);
      if (name === context.machine.name)
        return refuse('machine-name-invalid', `"${name}" is the daemon’s own machine.`);
      const { fleet: currentFleet, faults } = await fleet.read();
      const fault = faults.find(({ file }) => file.endsWith('/fleet.toml'));
      if (fault !== undefined)
        return refuse(fault.code, `${fault.file}:${fault.line}:${fault.column}: ${fault.message}.`);
      if (clusters?.at(name)) return refuse('machine-name-invalid', `${name} is a cluster.`, 'Choose another name.');
      if (currentFleet.machines === undefined)
        return refuse('machines-not-configured', `${currentFleet.root}/fleet.toml has no [machines].`);

      await agents.follow();
      const problem = agents.running?.listener.problem ?? null;
      if (problem !== null) return refused(problem);
      if (machines.entry(name) === null && machines.entries().length >= MACHINES_LIMIT) {
        const remedy = 'Give it the name of a machine that was removed with --destroyed.';
        return refuse('machine-name-invalid', `The fleet has used ${MACHINES_LIMIT} names of machines.`, remedy);
      }

      const { makeJoinCode, JOIN_CODE_MS, urlOf } = await hubCode();
      const { code, invitation } = makeJoinCode(ids, clock);
      const invited = (existing: MachineRecord | null): MachineRecord | null => {
        if (existing?.removed === null && existing.publicKey !== null) {
          // The machine has joined already. Mark the new code as used by its key, so only that agent can join again.
          return existing.publicKey === publicKey
            ? { ...existing, invitation: { ...invitation, usedBy: publicKey } }
            : null;
        }
        // I1: while the machine still has a target, it stays removed until the same agent joins again.
        const stillHasTarget =
          existing?.removed?.destroyed === false && existing.signers.some((signer) => isOn(name, signer.target));
        if (stillHasTarget) return { ...existing, actor: by.actor, invitation };
        const signers = existing === null || existing.removed?.destroyed === true ? [] : existing.signers;
        return { ...FRESH, name, actor: by.actor, invitation, signers };
      };
      if (!(await machines.change(name, invited, historyEntries(by, 'added', { name })))) {
        const remedy = `Choose another name. To let that machine join anew, first run idunn machine remove ${name}.`;
        return refuse('machine-exists', `An agent has already joined as ${name}.`, remedy);
      }

      agents.at(name);
      agents.running?.hub.changed(name);
      const expiresAt = new Date(invitation.made.wallMs + JOIN_CODE_MS).toISOString();
      return ok({ schema: 'idunn.machine-invitation/v1', name, url: urlOf(currentFleet.machines), code, expiresAt });
    },

    async list() {
      await agents.follow();
      const { running } = agents;
      if (running === null) return { schema: 'idunn.machines/v1', listener: null, dropped: 0, machines: [] };
      const { isOpenInvitation, JOIN_CODE_MS, urlOf } = await hubCode();
      const known = [
        ...fleet.last.targets,
        ...machines.entries().flatMap(({ signers }) => signers.map((s) => s.target)),
      ];
      const targets = Map.groupBy([...new Set(known)].toSorted(), (target) => engine.machineOf(target));
      const describeMachine = (record: MachineRecord): MachineAnswer => {
        const { name, greeting, invitation, removed } = record;
        const isOpen = invitation !== null && isOpenInvitation(invitation, clock);
        return {
          ...stateOf(record),
          system: greeting?.system ?? null,
          agentVersion: greeting?.version ?? null,
          heardAt: instant(record.publicKey === null ? null : (running.heardAtMs(name) ?? record.heardAtMs)),
          invitedUntil: instant(isOpen ? invitation.made.wallMs + JOIN_CODE_MS : null),
          destroyed: removed?.destroyed === true,
          targets: targets.get(name) ?? [],
        };
      };
      const settings = fleet.last.fleet.machines;
      return {
        schema: 'idunn.machines/v1',
        listener:
          settings === undefined
            ? null
            : { url: urlOf(settings), problem: running.listener.problem as RefusalAnswer | null },
        dropped: Object.values(running.hub.dropped).reduce((sum, count) => sum + count, 0),
        machines: machines
          .entries()
          .toSorted((a, b) => a.name.localeCompare(b.name))
          .map(describeMachine),
      };
    },

    async remove(name, removal, by) {
      await fleet.read();
      const isCluster = Boolean(clusters?.at(name));
      if (isCluster && (clusters?.names().includes(name) || !removal.destroyed)) {
        const remedy = `Take [cluster.${name}] out of fleet.toml. If it is gone for good, repeat with --destroyed.`;
        return refuse('machine-name-unknown', `${name} is a cluster, and has no agent.`, remedy);
      }
      // A cluster gets a machine record only to remember that an operator has declared it destroyed.
      const record = machines.entry(name) ?? (isCluster ? { ...FRESH, name, actor: by.actor } : null);
      if (record === null)
        return refuse('machine-name-unknown', `No machine with an agent is called ${name.slice(0, 63)}.`);
      if (removal.destroyed && stateOf(record).state === 'attached') {
        return refuse('machine-attached', `The agent of ${name} answers, so ${name} is not destroyed.`);
      }

      const targets = (await listRecords(store, 'target', null))
        .filter(
          ({ admitted, stranded, restart, draining, takenBy }) =>
            (admitted ?? stranded ?? restart ?? takenBy ?? draining[0]) !== undefined,
        )
        .flatMap(({ target }) => (isOn(name, target) ? [target] : []));
      const destroyed = removal.destroyed || record.removed?.destroyed === true;
      const removed = (existing: MachineRecord | null): MachineRecord | null =>
        existing?.removed?.destroyed === destroyed && existing.invitation === null
          ? null
          : { ...(existing ?? record), actor: by.actor, invitation: null, removed: { destroyed } };
      await machines.change(name, removed, historyEntries(by, 'removed', { name, destroyed }));
      agents.running?.hub.changed(name);
      clusters?.changed(name);
      return ok({ schema: 'idunn.machine-removal/v1', name, destroyed, targets });
    },

    of(target) {
      const name = engine.machineOf(target);
      const cluster = clusters?.at(name);
      if (cluster) return clusterState(name, cluster, clock);
      const record = agents.running === null ? null : machines.entry(name);
      return record === null ? null : stateOf(record);
    },

    whyRefused: (target, command) => whyMachineRefuses(context, { target, machine: engine.machineOf(target) }, command),

    onChange(listener) {
      agents.onChange(listener);
      clusters?.onChange(listener);
    },
  };
}
