// Run inside a server after `startNomad`: the manager and its processes must share their pids with the agent.
import { NomadManager } from '@idunn/drivers/nomad';
import { managerContract } from '@idunn/drivers/testing';
import { NOMAD_SETTINGS } from './nomad.ts';

managerContract('nomad', {
  contract: { driver: 'nomad' },
  open: ({ fleet, roots, timers }) =>
    new NomadManager({ fleet, runtime: roots.runtime, timers, settings: () => NOMAD_SETTINGS }),
});
