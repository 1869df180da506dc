import { join } from 'node:path';
import type { RouteMember } from '@idunn/authority';
import type { RouteContract } from '@idunn/config';
import { createHaproxyDriver, type HaproxyDriver } from '@idunn/drivers/haproxy';
import { randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { type BackendHandler, startBackend, type TestBackend } from '@idunn/router/testing';
import { startHaproxy, type TestHaproxy, type TestHaproxyOptions } from '../../e2e/lib/haproxy.ts';
import { type Scope, value } from './rig.ts';

export interface HaproxyRig {
  readonly haproxy: TestHaproxy;
  readonly driver: HaproxyDriver;
  /** Idunn's file in HAProxy's directory. */
  readonly file: string;
  /** The driver of a later daemon. */
  readonly another: () => HaproxyDriver;
  readonly backend: (name: string, handler?: BackendHandler) => Promise<TestBackend>;
  /** Stages and publishes. */
  readonly serve: (contract: RouteContract, members: readonly RouteMember[], target?: string) => Promise<void>;
}

/** A real HAProxy and its driver, ended after the test. */
export async function haproxyRig(test: Scope, options: TestHaproxyOptions = {}): Promise<HaproxyRig> {
  const haproxy = await startHaproxy(test, options);
  const another = (): HaproxyDriver => {
    const places = { fleet: 'test-fleet', directory: join(haproxy.directory, 'records'), runtime: haproxy.directory };
    const means = { clock: systemClock(), timers: systemTimers, ids: randomIds, log: () => undefined };
    const redact = async (_: string, text: string) => text.replaceAll('hunter2', '[secret]');
    const made = createHaproxyDriver({ ...places, ...means, redact }, haproxy.settings);
    test.after(() => made.close());
    return made;
  };
  const driver = another();
  return {
    haproxy,
    driver,
    file: join(haproxy.settings.directory, 'idunn-test-fleet.cfg'),
    another,
    async backend(name, handler) {
      const backend = await startBackend(name, handler);
      test.after(() => backend.close());
      return backend;
    },
    async serve(contract, members, target = 'web') {
      value(await driver.publish(value(await driver.stage(target, contract, members))));
    },
  };
}
