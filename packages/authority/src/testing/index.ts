export { eventsOf, LIMIT, must, mustSee } from './answers.ts';
export { type ChannelHarness, channelPortContract } from './channel-port-contract.ts';
export { type FreezeHarness, freezePortContract } from './freeze-port-contract.ts';
export { type LeaseHarness, leasePortContract } from './lease-port-contract.ts';
export { type ObserverHarness, observerPortContract } from './observer-port-contract.ts';
export { type ReleaseHarness, releasePortContract } from './release-port-contract.ts';
export { type RouteHarness, routePortContract } from './route-port-contract.ts';
export { minted, type WorkloadHarness, workloadPortContract } from './workload-port-contract.ts';
