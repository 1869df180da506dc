import type { MachineAnswer, MachineInvitation, MachineList, MachineRemoval, TargetStatus } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { ago, plural, silence, silenceNote, timeOf } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';
import { table } from '../render/table.ts';

export const renderInvitation = ({ name, url, code, expiresAt }: MachineInvitation): string[] => [
  `${name} can join once, until ${timeOf(expiresAt)}. Treat the code as a password.`,
  '',
  `1. Write the agent’s folder, and copy it to ${name}, which needs Node 22.16 or 24 and newer:`,
  '     idunn machine agent idunn-agent',
  `2. On ${name}, copy its agent.example.toml to agent.toml, and name the services and programs that it may run.`,
  '3. There, as the user in whose session the programs run:',
  `     ${shellLine(['node', 'idunn-agent', 'join', url, '--code', code])}`,
  '     node idunn-agent install',
  `4. Write node = "${name}" in a service’s binding, and run idunn up.`,
];

export function renderMachineList({ listener, machines }: MachineList, nowMs: number, style: Style): string[] {
  const lines =
    machines.length === 0
      ? ['There is no other machine; idunn machine add USER@SERVER adds one.']
      : machineTable(machines, nowMs, style);
  if (listener?.problem === null || (listener === null && machines.every(({ state }) => state === 'removed'))) {
    return lines;
  }
  const why = listener?.problem ?? { reason: 'fleet.toml has no [machines].', remedy: 'Give it an address there.' };
  return [...lines, `${style.bad(signsOf(style).no)} No agent can attach: ${printable(`${why.reason} ${why.remedy}`)}`];
}

export const machineTable = (machines: readonly MachineAnswer[], nowMs: number, style: Style): string[] =>
  table(
    machines.map((one) => [
      style.bold(one.name),
      stateMark(one, style),
      printable(one.system ?? ''),
      one.agentVersion === null ? '' : `agent ${printable(one.agentVersion)}`,
      plural(one.targets.length, 'target'),
      lastNews(one, nowMs),
    ]),
  ).map((line) => line.trimEnd());

function stateMark({ state, destroyed }: MachineAnswer, style: Style): string {
  const signs = signsOf(style);
  switch (state) {
    case 'attached':
      return style.good(`${signs.yes} attached`);
    case 'silent':
      return style.note(`${signs.doubt} silent`);
    case 'invited':
      return `${signs.wait} invited`;
    case 'removed':
      return destroyed ? '- destroyed' : '- removed';
  }
}

function lastNews({ state, silentSince, heardAt, invitedUntil }: MachineAnswer, nowMs: number): string {
  const heard = heardAt === null || state === 'removed' ? [] : [`heard ${ago(heardAt, nowMs)}`];
  const expired = state === 'invited' ? ['its code has expired'] : [];
  return [
    ...(silentSince === null ? heard : [`for ${silence(silentSince, nowMs)}`]),
    ...(invitedUntil === null ? expired : [`can join until ${timeOf(invitedUntil)}`]),
  ].join(', ');
}

export function silenceLines({ machine, transaction }: TargetStatus, nowMs: number, style: Style): string[] {
  if (machine === undefined || machine.silentSince === null) return [];
  const { what, more } = silenceNote(machine.name, machine.silentSince, nowMs, transaction?.phase, machine.cluster);
  return [`${style.note(what)} ${printable(more)}`];
}

export type LostMachine = Pick<MachineAnswer, 'name' | 'state' | 'silentSince' | 'targets'>;

export const destroyedWarning = ({ name, state, silentSince, targets }: LostMachine, nowMs: number): string[] => [
  silentSince === null
    ? `${name} ${state === 'removed' ? 'was removed from the fleet earlier' : `is ${state}`}.`
    : `${name} has been silent for ${silence(silentSince, nowMs)}. A machine that is only cut off looks the same.`,
  `Idunn will take your word that nothing runs there${targets.length === 0 ? '' : `, and free ${targets.join(', ')}`}.`,
  `Go on only if you know that ${name} is gone for good. If a program runs there, it can become a second writer.`,
];

export function renderMachineRemoval({ name, destroyed, targets }: MachineRemoval): string[] {
  const head = `${name} is removed${destroyed ? ' as destroyed' : ', and its agent has no rights any more'}.`;
  if (targets.length === 0) return [head];
  if (destroyed) {
    return [
      head,
      `Idunn takes down ${targets.join(', ')}. Change node in each binding, and run idunn up. No data moves.`,
    ];
  }
  return [
    head,
    `Nothing was stopped there. These run on, and Idunn neither sees nor restarts them: ${targets.join(', ')}.`,
    `They start nowhere else until you have ended them and said so: idunn machine remove ${name} --destroyed`,
  ];
}
