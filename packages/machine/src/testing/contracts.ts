import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { DriverHandle, WorkloadPort } from '@idunn/authority';
import * as direct from '@idunn/authority/testing';
import { type CarriedBy, carry } from './carry.ts';

type Suites = Pick<
  typeof direct,
  `${'workload' | 'companion' | 'job' | 'channel' | 'lease' | 'route' | 'share' | 'release' | 'removal'}PortContract`
>;

/** The contract suites of the ports that an agent serves. Each puts hub and agent between its tests and the harness. */
export function contractsThrough(transport: CarriedBy): Suites {
  const named = (name: string): string => `${name}, through hub and agent (${transport})`;
  const joining = (make: (t: TestContext) => Promise<direct.JoinHarness>) => async (t: TestContext) => {
    const harness = await make(t);
    const daemon = () => carry(t, harness.daemon(), transport) as unknown as ReturnType<typeof harness.daemon>;
    return { ...harness, daemon };
  };
  const routing =
    <Harness extends Pick<direct.RouteHarness, 'route'>>(make: (t: TestContext) => Promise<Harness>) =>
    async (t: TestContext) => {
      const harness = await make(t);
      const { route } = carry(t, { route: harness.route }, transport);
      return { ...harness, route: Object.assign(route, { capabilities: harness.route.capabilities }) };
    };
  return {
    workloadPortContract: <Handle extends DriverHandle>(
      name: string,
      make: (t: TestContext) => direct.WorkloadHarness<Handle> | Promise<direct.WorkloadHarness<Handle>>,
    ) =>
      direct.workloadPortContract<Handle>(named(name), async (t) => {
        const harness = await make(t);
        const daemon = () => carry(t, { workload: harness.daemon() as unknown as WorkloadPort }, transport).workload;
        return { ...harness, daemon: () => daemon() as unknown as WorkloadPort<Handle> };
      }),
    companionPortContract: (name, make) => direct.companionPortContract(named(name), joining(make)),
    jobPortContract: (name, make) => direct.jobPortContract(named(name), joining(make)),
    channelPortContract: (name, make) =>
      direct.channelPortContract(named(name), async (t) => {
        const { state, handle, ...ports } = await make(t);
        const { channel, lease, workload } = carry(t, ports, transport);
        return { state, handle, channel, lease, workload };
      }),
    leasePortContract: (name, make) =>
      direct.leasePortContract(named(name), (t) => {
        const { state, lease } = make(t);
        return { state, lease: carry(t, { lease }, transport).lease };
      }),
    routePortContract: (name, make, can) => direct.routePortContract(named(name), routing(make), can),
    sharePortContract: (name, make) => direct.sharePortContract(named(name), routing(make)),
    releasePortContract: (name, make) =>
      direct.releasePortContract(named(name), async (t) => {
        const harness = await make(t);
        const { release } = carry(t, { release: harness.release }, transport);
        // The daemon plans.
        return { ...harness, release: { ...release, plan: (...asked) => harness.release.plan(...asked) } };
      }),
    // The daemon reads from its records what to name in these two calls. Here the harness's port knows it.
    removalPortContract: (name, make) =>
      direct.removalPortContract(named(name), async (t) => {
        const { removal, ...harness } = await make(t);
        const state = harness.plan.state ?? assert.fail('the harness keeps no state');
        const served = {
          removeFiles: (target: string) => removal.removeFiles(target, { actor: 'ada', tenant: 'home' }),
          removeState: (target: string) => removal.removeState(target),
        };
        const { lease, upkeep } = carry(t, { lease: harness.lease, upkeep: served }, transport);
        const removeFiles = (target: string) =>
          upkeep.removeFiles(target, { activations: [], releases: [], inputs: [] });
        return {
          ...harness,
          lease,
          removal: { removeFiles, removeState: (target) => upkeep.removeState(target, state) },
        };
      }),
  };
}
