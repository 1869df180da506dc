import type { RoutePort } from '@idunn/authority';
import type { ListenAddress } from '@idunn/config';
import { type Outcome, ok, refused, seen } from '@idunn/kernel';
import type { FirewallKeeper } from './reconciler.ts';
import { endpointsOf } from './table.ts';

export type MembershipPort = Pick<RoutePort, 'read' | 'stage' | 'publish' | 'remove'>;

/**
 * Keeps a route's firewall rules in step with its membership, for any route driver. A failed firewall write delays no
 * handover or restart: the route then reads as not allowed, and `keeper` retries.
 */
export function allowing(port: MembershipPort, keeper: FirewallKeeper): MembershipPort {
  /** The newest stage of each route. Every daemon stages before it publishes, so this need not be durable. */
  const stages = new Map<string, { readonly stage: string; readonly endpoints: readonly ListenAddress[] }>();

  async function withdraw(route: string): Promise<Outcome<'withdrawn'>> {
    const changed = await keeper.record(route, []);
    if (!changed.ok) return changed;
    if (changed.value) await keeper.reconcile();
    return ok('withdrawn');
  }

  return {
    async read(route) {
      const served = await port.read(route);
      if (served.kind !== 'seen' || keeper.allowedFor(route).length === 0) return served;
      return seen({ ...served.value, firewall: keeper.fault?.reason ?? true });
    },
    async stage(target, contract, members) {
      // Leave out `firewall`, because the router refuses fields that it does not use.
      const { firewall: _, ...routerContract } = contract;
      const staged = await port.stage(target, routerContract, members);
      if (!staged.ok) return staged;
      const { name } = contract;
      stages.set(name, { stage: staged.value.stage, endpoints: members.length === 0 ? [] : endpointsOf(contract) });
      if (members.length > 0 || keeper.allowedFor(name).length === 0) return staged;
      // This empty stage cancels a first publication that never took effect. No empty publication follows, so withdraw
      // the allows here.
      const served = await port.read(name);
      if (served.kind === 'unknown' || (served.kind === 'seen' && served.value.members.length > 0)) return staged;
      const withdrawn = await withdraw(name);
      return withdrawn.ok ? staged : withdrawn;
    },
    async publish(staged) {
      const [route, pending] = [...stages].find(([, { stage }]) => stage === staged.stage) ?? [];
      // Record the allows first, because a daemon that finds the route published does not publish it again.
      const changed =
        route === undefined || pending === undefined ? ok(false) : await keeper.record(route, pending.endpoints);
      if (!changed.ok) return changed;
      const [published] = await Promise.all([port.publish(staged), changed.value && keeper.reconcile()]);
      return published;
    },
    async remove(route) {
      stages.delete(route);
      const withdrawn = await withdraw(route);
      if (!withdrawn.ok) return withdrawn;
      // Refuse if the firewall failed on the last route. The fleet may then be removed, and nothing would retry.
      if (keeper.fault !== null && Object.keys(keeper.allows).length === 0) return refused(keeper.fault);
      return port.remove(route);
    },
  };
}
