export { CALLS } from '../ports/calls.ts';
export { agentPortsOf, carry } from './carry.ts';
export { contractsThrough } from './contracts.ts';
export { FaultyNetwork, type NetworkFaults } from './network.ts';
export { type ConnectedPair, connectedPair, MemoryRegistry, TEST_GREETING, TEST_WELCOME, testKey } from './pair.ts';
