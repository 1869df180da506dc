// How the services of a compose file find each other by their names.
import type { Doubt, ProposedLink } from '../model.ts';
import { leftOut } from './gaps.ts';
import { type ComposeMember, isNear, waitsFor } from './member.ts';
import { mentionsOf } from './roles.ts';
import { isSecretValue } from './secrets.ts';

/** A member's links, and the new value of each variable that cannot keep a sibling's name and port. */
export function linksOf(member: ComposeMember, members: readonly ComposeMember[]) {
  const [links, values, doubts] = [{} as Record<string, ProposedLink>, new Map<string, string>(), [] as Doubt[]];
  const { service, isContainer, environment } = member;
  const open = new Map([...environment].filter(([name, value]) => !isSecretValue(name, value)));
  const lost: string[] = [];
  let isBlocked = false;
  for (const other of members.filter((one) => isNear(member, one))) {
    const { name, aliases } = other.service;
    const mentions = mentionsOf(other.service, environment);
    const isSelf = other === member;
    const isNeeded = !isSelf && (mentions.length > 0 || waitsFor(member, other.service));
    if (other.port === undefined) {
      const what = `${service.name} cannot reach ${name}: nothing names its port`;
      const remedy = 'If it has one, add it under expose, and run idunn init --overwrite.';
      if (isNeeded) doubts.push(leftOut(what, remedy, mentions.length > 0));
      continue;
    }
    // A container is linked even to siblings that it does not mention, because its code or a settings file may name any
    // service on its networks.
    if (!isNeeded && (!isContainer || (isSelf && member.tasks.length + mentions.length === 0))) continue;
    // A link to a sibling cannot use the container's own port, so it moves to another. Only the container's link to
    // itself, by which its workers call it, keeps that port.
    const isMoved = !isContainer || (!isSelf && other.port === member.port);
    const port = isContainer && isMoved ? (other.port % 50_000) + 10_000 : other.port;
    const wait = !isSelf && waitsFor(member, other.service) && !waitsFor(other, service);
    for (const host of [name, ...(isMoved ? [] : [...aliases, ...mentions.map((one) => one.host)])])
      links[host] = { service: other.target, port, ...(!wait && { wait }) };
    if (!isMoved) continue;
    const moved = mentionsOf(other.service, open).filter((one) => one.port !== undefined);
    for (const { variable, before, after } of moved)
      values.set(variable, `${before}{dependency-host:${name}}:{dependency-port:${name}}${after}`);
    if (moved.length === 0 || moved.length < mentions.length) lost.push(`${name}:${other.port}`);
    isBlocked ||= moved.length < mentions.length;
  }
  const remedy = 'For one that it calls, give it {dependency-host:NAME} and {dependency-port:NAME} in its binding.';
  if (lost.length > 0)
    doubts.push(leftOut(`${service.name} does not find ${lost.join(', ')} there`, remedy, isBlocked));
  return { links, values, doubts };
}
