import { managerContract } from '../../supervisor/testing/manager-contract.ts';
import { GROUPS } from '../testing/bench.ts';
import { PlainManager } from './testing/plain-manager.ts';

const manager = new PlainManager();
if (!GROUPS.skip) managerContract('plain', { contract: { driver: 'nomad' }, open: () => manager.connect() });
