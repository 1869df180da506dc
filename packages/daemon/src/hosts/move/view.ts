// Turns the record of a move into what the operator sees, including the commands that finish it by hand.

import { hostname } from 'node:os';
import type { RefusalAnswer, ServiceMove } from '@idunn/client';
import { MACHINE } from '../machine.ts';
import { nameOfHost } from '../machines/host-name.ts';
import type { MoveStep, ServiceMoveRecord } from './record.ts';

/** A machine's name in messages. People know the daemon's own machine by its host name. */
export const shownName = (machine: string): string => (machine === MACHINE && nameOfHost(hostname())) || machine;

function stepText({ kind, target, machine }: MoveStep): string {
  const name = shownName(machine);
  return {
    build: `Building ${target} on ${name}`,
    check: `Checking that ${name} is ready`,
    stop: `Stopping ${target} on ${name}`,
    'back-up': `Backing up ${target} on ${name}`,
    send: `Sending the data of ${target} to ${name}`,
    bind: `Assigning ${target} to ${name}`,
    restore: `Restoring ${target} on ${name}`,
    start: `Starting ${target} on ${name}`,
    'start-empty': `Starting ${target} on ${name}`,
    tidy: `Cleaning up on ${name}`,
    reach: `Checking that ${name} can forward the requests of ${target}`,
    hold: `Holding the requests of ${target} on ${name}`,
    forward: `Forwarding the requests of ${target} from ${name}`,
    'send-ahead': `Sending the data of ${target} to ${name}, while it serves`,
    snapshot: `Taking a snapshot of ${target} on ${name}`,
    'send-rest': `Sending the last changes of ${target} to ${name}`,
    settle: `Updating the routes of ${target}`,
  }[kind];
}

/** What an operator would do in place of a step. */
function byHand({ members }: ServiceMoveRecord, { kind, target, machine, source = '' }: MoveStep): string[] {
  const { ref, backups } = members.find((member) => member.target === target) ?? {};
  switch (kind) {
    case 'stop':
      return [`idunn down ${target}`];
    case 'back-up':
      return [`idunn backup ${target}`];
    case 'send':
      return [`copy the newest backup of ${target} from ${shownName(source)} to ${shownName(machine)}`];
    case 'bind':
      return [`write node = "${machine}" in the binding of ${members.map((member) => member.target).join(', ')}`];
    case 'restore':
      return [`idunn restore ${target} --from ${backups?.[machine] ?? 'THAT-BACKUP'}`];
    case 'start':
      return [`idunn up ${target}${ref ? ` --ref ${ref}` : ''}`];
    default:
      return [];
  }
}

function refusalOf(move: ServiceMoveRecord): RefusalAnswer | null {
  const [first = null, second] = move.failures;
  if (first === null || second === undefined || second.code === 'service-not-movable') return second ?? first;
  const remainingSteps = move.steps.slice(move.position);
  // A backup that is still to be sent replaces the one that the record names.
  const members = move.members.map((member) =>
    remainingSteps.some(({ kind, target }) => kind === 'send' && target === member.target)
      ? { ...member, backups: {} }
      : member,
  );
  const steps = remainingSteps.flatMap((step) => byHand({ ...move, members }, step));
  const departures = move.members.flatMap(({ departure }) => departure ?? []);
  if (remainingSteps.some(({ kind }) => kind === 'send'))
    steps.push(`To give up any write on ${shownName(move.to)}, copy nothing, and restore ${departures.join(', ')}.`);
  return {
    ...second,
    reason: `${first.reason}\nThe way back failed too: ${second.reason}`,
    remedy: [`${second.remedy} These steps are left:`, ...steps].join('\n  '),
  };
}

const forwards = ({ steps }: ServiceMoveRecord): boolean => steps.some(({ kind }) => kind === 'forward');

export const moveView = (move: ServiceMoveRecord, detail: string | null = null): ServiceMove => ({
  schema: 'idunn.service-move/v1',
  service: move.service,
  services: move.members.map(({ target }) => target),
  from: shownName(move.from),
  to: shownName(move.to),
  state: move.state,
  since: move.since,
  steps: move.steps.slice(0, move.position + 1).map(stepText),
  detail,
  ...(forwards(move) && { forwards: true }),
  ...(move.members.some(({ sendsAhead }) => sendsAhead) && { sendsAhead: true }),
  ...(move.unforwarded && { unforwarded: [...move.unforwarded] }),
  visitors: [...move.visitors],
  notes: [...move.notes],
  refusal: refusalOf(move),
});
