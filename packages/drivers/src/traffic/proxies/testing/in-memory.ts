import type { RouteMember, RouteState } from '@idunn/authority';
import { absent, ok, refusal, refused, seen } from '@idunn/kernel';
import type { ProxyDriver } from '../port.ts';

export const MEMBER = { incarnation: 'app@1', activation: 'act-1' } as unknown as RouteMember;

/** Memberships and nothing else, for what stands in front of a driver. */
export function proxyInMemory(): ProxyDriver {
  const served = new Map<string, readonly RouteMember[]>();
  const staged = new Map<string, { readonly stage: string; readonly members: readonly RouteMember[] }>();
  let stages = 0;
  return {
    capabilities: { holdsRequests: false, countsOpenRequests: false, identifiesMember: false },
    read: async (route) => (served.has(route) ? seen({ route, members: served.get(route) } as RouteState) : absent),
    async stage(_target, { name }, members) {
      stages += 1;
      staged.set(name, { stage: `stage-${stages}`, members });
      return ok({ stage: `stage-${stages}`, generation: stages });
    },
    async publish({ stage }) {
      const found = [...staged].find(([, one]) => one.stage === stage);
      if (found === undefined) return refused(refusal('route-stage-unknown', stage));
      served.set(found[0], found[1].members);
      return ok('published');
    },
    async remove(route) {
      served.delete(route);
      staged.delete(route);
      return ok('removed');
    },
    routes: async () => [...new Set([...served.keys(), ...staged.keys()])],
    hold: async () => ok('held'),
    release: async () => ok('released'),
    observe: async () => absent,
    open: async () => absent,
    switchReport: async () => absent,
    close: () => undefined,
  };
}
