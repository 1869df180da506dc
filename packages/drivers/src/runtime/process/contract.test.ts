import assert from 'node:assert/strict';
import { supervisorContract } from '../supervisor/testing/contract.ts';
import { createProcessSupervisor } from './driver.ts';

for (const controlGroups of ['when-available', 'never'] as const) {
  supervisorContract(
    `Linux processes, control groups ${controlGroups}`,
    (options) => createProcessSupervisor({ ...options, controlGroups }, () => assert.fail('nothing is rehearsed')),
    (identity) => ({ ...identity, startTime: '0', controlGroup: identity.controlGroup?.concat('-earlier') ?? null }),
  );
}
