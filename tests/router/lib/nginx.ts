import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import type { ProxyDriver } from '@idunn/drivers';
import { createNginxDriver } from '@idunn/drivers/nginx';
import { randomIds, systemClock, systemTimers, type Timers } from '@idunn/kernel';
import { startNginx, type TestNginx, type TestNginxOptions } from '../../e2e/lib/nginx.ts';
import { type Scope, value } from './rig.ts';

export interface NginxRig {
  readonly nginx: TestNginx;
  readonly driver: ProxyDriver;
  /** The driver of a later daemon. */
  readonly another: (timers?: Timers) => Promise<ProxyDriver>;
  /** Stages and publishes. */
  readonly serve: (contract: RouteContract, members: readonly RouteMember[]) => Promise<void>;
}

/** The driver over a real nginx. */
export async function nginxRig(scope: Scope, options?: TestNginxOptions): Promise<NginxRig> {
  const drivers: ProxyDriver[] = [];
  scope.after(() => {
    for (const driver of drivers) driver.close();
  });
  const nginx = await startNginx(scope, options);
  const directory = join(nginx.directory, 'records');
  await mkdir(directory);
  async function another(timers = systemTimers): Promise<ProxyDriver> {
    const redact = (_: string, text: string): Promise<string> =>
      Promise.resolve(text.replaceAll('hunter2', '[secret]'));
    const means = { redact, log: () => undefined, clock: systemClock(), timers, ids: randomIds };
    const made = await createNginxDriver({ ...means, fleet: 'test', directory, runtime: directory }, nginx.settings);
    drivers.push(made);
    return made;
  }
  const driver = await another();
  return {
    nginx,
    driver,
    another,
    async serve(contract, members) {
      value(await driver.publish(value(await driver.stage(contract.name, contract, members))));
    },
  };
}
