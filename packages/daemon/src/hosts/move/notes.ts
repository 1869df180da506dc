// What the operator must know before a move.
import { type AnyPlan, acmeNamesOf, addressName, isStaticPlan, websitesOf } from '@idunn/config';
import { consentTo, type Question } from '@idunn/kernel';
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

const statesOf = (plans: readonly AnyPlan[]) => plans.flatMap((plan) => (isStaticPlan(plan) ? [] : (plan.state ?? [])));

/** The host paths and external volumes that the projects write. */
const outsideOf = (plans: readonly AnyPlan[]): string[] => [
  ...new Set(statesOf(plans).flatMap(({ project }) => project?.unprotected ?? [])),
];

export const questionsOnOutside = (
  { from, to }: Pick<ServiceMoveRecord, 'from' | 'to'>,
  plans: readonly AnyPlan[],
): Question[] =>
  outsideOf(plans).map((place) => ({
    consent: consentTo('leave', place),
    danger:
      `${place} belongs to ${shownName(from)}, and does not move. ` +
      `The containers would get whatever ${shownName(to)} has under that name, which may be nothing.`,
  }));

export function leftBehind(machine: string, plans: readonly AnyPlan[]): string[] {
  const from = shownName(machine);
  const states = statesOf(plans);
  if (states.length === 0) return [];
  const roots = states.map(({ root }) => root).join(', ');
  const outside = outsideOf(plans);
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
