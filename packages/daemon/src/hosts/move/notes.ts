// What the operator must know before a move.
import { type AnyPlan, acmeNamesOf, addressName, isStaticPlan, websitesOf } from '@idunn/config';
import { recordFor } from '../../apps/domains/dns.ts';
import type { MoveMember, ServiceMoveRecord } from './record.ts';
import { shownName } from './view.ts';

/** Tells the operator how to send visitors to the new machine, whose addresses are `addresses`. */
export function visitorNotes(
  move: Pick<ServiceMoveRecord, 'service' | 'to' | 'isRecovery'>,
  plans: readonly AnyPlan[],
  addresses: readonly string[],
): string[] {
  const to = shownName(move.to);
  const record = recordFor(addresses, undefined, `the public address of ${to}`);
  return plans.flatMap(({ target, route }) => {
    const websites = websitesOf(route);
    const names = [...new Set(websites.flatMap((website) => website.names))];
    const ports = new Set(websites.flatMap((one) => (one.names.length === 0 ? addressName(one.listen) : [])));
    const certificate = acmeNamesOf(route).length > 0 && !move.isRecovery ? ' The certificate moves with it.' : '';
    return [
      ...(names.length > 0
        ? [`In DNS, replace the records of ${names.join(' and ')} with ${record}.${certificate}`]
        : []),
      ...(ports.size > 0 && target === move.service
        ? [`Send its clients to ${to}, where it listens on ${[...ports].join(' and ')}.`]
        : []),
    ];
  });
}

export function leftBehind(machine: string, plans: readonly AnyPlan[]): string[] {
  const from = shownName(machine);
  const states = plans.flatMap((plan) => (isStaticPlan(plan) ? [] : (plan.state ?? [])));
  if (states.length === 0) return [];
  const roots = states.map(({ root }) => root).join(', ');
  const outside = states.flatMap(({ project }) => project?.unprotected ?? []);
  return [
    `${from} keeps the earlier backups, and an unused copy of the data in ${roots}.`,
    ...(outside.length === 0 ? [] : [`These belong to ${from}, and do NOT move: ${outside.join(', ')}.`]),
  ];
}

export const peerNotes = (service: string, peers: readonly string[]): string[] =>
  peers.map((peer) => `${peer} moves too, because it shares a network with ${service}.`);

export const scheduleNotes = (members: readonly MoveMember[]): string[] =>
  members.flatMap(({ target, schedule }) =>
    schedule ? `The binding of ${target} gets the schedule of [offsite], so that its backups go on.` : [],
  );
