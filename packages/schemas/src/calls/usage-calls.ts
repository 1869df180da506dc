import { get, post } from './call.ts';

/** The calls about what a machine uses. */
export const usage = {
  getMachineUsage: get('/v1/machines/:name/usage', 'A machine’s CPU, memory and disk over time', 'machineHistory', {
    query: 'usageQuery',
  }),
  getMachineDisks: get('/v1/machines/:name/disks', 'What fills a machine’s disks', 'machineDisks'),
  measureMachineDisks: post('/v1/machines/:name/disks/measure', 'Begin to measure them anew', null, 'machineDisks'),
  pruneMachine: post('/v1/machines/:name/prune', 'Delete build caches and rehearsal copies', null, 'machinePruned'),
};
