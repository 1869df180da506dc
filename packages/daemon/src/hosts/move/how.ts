// Decides for each member whether its requests are forwarded, and whether its data goes ahead.
import { type AnyPlan, isStaticPlan, traitsOf } from '@idunn/config';
import type { Host } from '@idunn/host';
import { whyNotForwarded } from './entrances.ts';
import type { MoveMember } from './record.ts';
import { shownName } from './view.ts';

export interface HowMembersMove {
  readonly members: ReadonlyMap<string, Pick<MoveMember, 'isForwarded' | 'sendsAhead'>>;
  readonly unforwarded: readonly string[];
  readonly notes: readonly string[];
}

type Hosts = ReadonlyMap<string, Pick<Host, 'forwarding' | 'changes'>>;

function whyTooOld(hosts: Hosts, port: 'forwarding' | 'changes'): string | null {
  const [machine] = [...hosts].find(([, host]) => host[port] === undefined) ?? [];
  return machine === undefined ? null : `the agent of ${shownName(machine)} is too old for that`;
}

/** `hosts` are the two machines of the move, by name. */
export function howMembersMove(
  plans: readonly AnyPlan[],
  hosts: Hosts,
  { service, forwards }: Readonly<{ service: string; forwards: boolean }>,
): HowMembersMove {
  const members = new Map<string, Pick<MoveMember, 'isForwarded' | 'sendsAhead'>>();
  const [unforwarded, notes]: [string[], string[]] = [[], []];
  for (const plan of plans) {
    const { target, route } = plan;
    const unfit = route && whyNotForwarded(route);
    const noForwarding = unfit ?? whyTooOld(hosts, 'forwarding');
    const isWanted = forwards && route !== null;
    // A part's route, such as that of a database server, is mostly for the app alone.
    if (isWanted && noForwarding !== null && (unfit === null || target === service))
      unforwarded.push(`The requests of ${target} are not forwarded, because ${noForwarding}.`);

    const hasBlocks = !isStaticPlan(plan) && traitsOf(plan.state).hasPlainCopy;
    const noBlocks = whyTooOld(hosts, 'changes');
    if (hasBlocks && noBlocks !== null) notes.push(`The data of ${target} does not go ahead, because ${noBlocks}.`);
    members.set(target, {
      ...(isWanted && noForwarding === null && { isForwarded: true }),
      ...(hasBlocks && noBlocks === null && { sendsAhead: true }),
    });
  }
  return { members, unforwarded, notes };
}
