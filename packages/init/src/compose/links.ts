// Translates the host names by which compose services call each other into Idunn's links.
import type { Doubt, ProposedLink } from '../model.ts';
import { leftOut } from './gaps.ts';
import { type ComposeMember, isNear, waitsFor } from './member.ts';
import { mentionsOf } from './roles.ts';
import { isSecretValue } from './secrets.ts';

/**
 * Returns a member's links to its siblings. If a sibling's address changes, `values` has the new value of each variable
 * that named it.
 */
export function linksOf(member: ComposeMember, members: readonly ComposeMember[]) {
  const [links, values, doubts] = [{} as Record<string, ProposedLink>, new Map<string, string>(), [] as Doubt[]];
  const { service, isContainer, environment } = member;
  const publicVariables = new Map([...environment].filter(([name, value]) => !isSecretValue(name, value)));
  const unreachable: string[] = [];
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

    // A sibling's address changes if the member is no container, or if the member itself listens on the sibling's port.
    // A container's link to itself, by which its workers call it, keeps its port.
    const isMoved = !isContainer || (!isSelf && other.port === member.port);
    const port = isContainer && isMoved ? (other.port % 50_000) + 10_000 : other.port;
    // Two services that wait for each other would never start, so neither waits.
    const wait = !isSelf && waitsFor(member, other.service) && !waitsFor(other, service);
    for (const host of [name, ...(isMoved ? [] : [...aliases, ...mentions.map((one) => one.host)])])
      links[host] = { service: other.target, port, ...(!wait && { wait }) };
    if (!isMoved) continue;

    const rewritable = mentionsOf(other.service, publicVariables).filter((one) => one.port !== undefined);
    for (const { variable, before, after } of rewritable)
      values.set(variable, `${before}{dependency-host:${name}}:{dependency-port:${name}}${after}`);
    if (rewritable.length === 0 || rewritable.length < mentions.length) unreachable.push(`${name}:${other.port}`);
    isBlocked ||= rewritable.length < mentions.length;
  }

  const remedy = 'For one that it calls, give it {dependency-host:NAME} and {dependency-port:NAME} in its binding.';
  if (unreachable.length > 0)
    doubts.push(leftOut(`${service.name} does not find ${unreachable.join(', ')} there`, remedy, isBlocked));
  return { links, values, doubts };
}
