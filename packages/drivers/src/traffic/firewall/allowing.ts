import type { RoutePort } from '@idunn/authority';
import { type Outcome, ok, refused, seen } from '@idunn/kernel';
import type { ListenAddress } from '@idunn/release';
import type { FirewallKeeper } from './keeper.ts';
import { endpointsOf } from './table.ts';

export type MembershipPort = Pick<RoutePort, 'read' | 'stage' | 'publish' | 'remove'>;

/**
 * Ties a route's allows to its membership, whoever carries it. A firewall that cannot be written holds no handover or
 * restart up: the route then reads as not allowed, and the keeper tries on.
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
      // The router refuses a field that it does not act on.
      const { firewall: _, ...carried } = contract;
      const staged = await port.stage(target, carried, members);
      if (!staged.ok) return staged;
      const { name } = contract;
      stages.set(name, { stage: staged.value.stage, endpoints: members.length === 0 ? [] : endpointsOf(contract) });
      if (members.length > 0 || keeper.allowedFor(name).length === 0) return staged;
      // This voids a first publication that never took effect, and no empty one follows.
      const served = await port.read(name);
      if (served.kind === 'unknown' || (served.kind === 'seen' && served.value.members.length > 0)) return staged;
      const withdrawn = await withdraw(name);
      return withdrawn.ok ? staged : withdrawn;
    },
    async publish(staged) {
      const [route, found] = [...stages].find(([, { stage }]) => stage === staged.stage) ?? [];
      // First the record: a daemon that finds the route published does not publish it again.
      const changed =
        route === undefined || found === undefined ? ok(false) : await keeper.record(route, found.endpoints);
      if (!changed.ok) return changed;
      const [published] = await Promise.all([port.publish(staged), changed.value && keeper.reconcile()]);
      return published;
    },
    async remove(route) {
      stages.delete(route);
      const withdrawn = await withdraw(route);
      if (!withdrawn.ok) return withdrawn;
      // Once the last route is removed, the fleet may go, and nobody would try on.
      if (keeper.fault !== null && Object.keys(keeper.allows).length === 0) return refused(keeper.fault);
      return port.remove(route);
    },
  };
}
