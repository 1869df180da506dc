import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { createHostRunner, createProcessDriver } from '@idunn/drivers';
import { ownUser, randomIds, systemClock, systemTimers as timers } from '@idunn/kernel';
import { openKeyring } from '@idunn/system';
import { openHost } from './open-host.ts';
import type { HostOptions } from './options.ts';

test('a host without the drivers of Linux has no port that needs them', async () => {
  await using work = await mkdtempDisposable(join(tmpdir(), 'idunn-host-'));
  const [{ path }, clock] = [work, systemClock()];
  const keyring = openKeyring(path, clock);
  const given: HostOptions = {
    fleet: 'shop',
    machine: 'raven',
    name: 'shop.raven',
    directories: { state: path, cache: path, logs: path, releases: path, runtime: path },
    uid: ownUser().uid,
    environment: {},
    key: must(await keyring.authority()),
    keyring,
    secrets: { timers },
    release: {
      buildsOnly: true,
      fleet: assert.fail,
      source: { resolve: () => assert.fail(), stage: () => assert.fail() },
    },
    settings: () => ({}),
    settingsFile: 'agent.toml',
    hidden: () => [],
    observerEndpoint: () => null,
    attendantSocket: join(path, 'attendant.sock'),
    log: () => {},
    warn: () => {},
    clock,
    timers,
    ids: randomIds,
  };
  const host = await openHost(given, async ({ options, stages }) => ({
    workload: createProcessDriver(options),
    runner: createHostRunner({ ...options, stages }),
    machineFacts: {},
  }));
  await host.close();
  const ports = ['lease', 'route', 'routeSettings', 'certificates', 'traffic', 'site', 'backups', 'migration', 'exec'];
  assert.deepEqual(
    ports.filter((port) => port in host),
    ['lease'],
  );
});
