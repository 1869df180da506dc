import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fleet } from '@idunn/config';
import { whyOnlyWithApp } from '../../data/backups/with-parts.ts';
import { storedAs } from '../../data/offsite/layout.ts';
import { possibleLoss } from '../../data/offsite/possible-loss.ts';
import { isCovered, lacksOf } from '../../data/offsite/settings.ts';
import { recoveryOf } from '../../data/records-tool/recover.ts';
import { appStatus, coveredParts, serverStatus, snapshotParts } from './apps.ts';
import type { FleetReading } from './fleet-source.ts';

const GIT = { origin: 'https://git.example.org/shop', ref: 'refs/heads/main' };

function fleetWith(app: object): Fleet {
  const common = { node: 'local', state: { root: '/srv/any' }, secret: {}, workload: {}, source: GIT };
  const parts = [
    { target: 'shop-postgres', source: { server: 'postgres:17', origin: '' } },
    { target: 'shop-redis', source: { server: 'redis' } },
    { target: 'shop-api' },
  ].map((one) => ({ ...common, part_of: 'shop', capabilities: [`${one.target}/v1`], ...one }));
  const state = { ...common.state, postgres: { secret: 'postgres' } };
  const secret = { postgres: { server: 'shop-postgres' } };
  const all = [{ ...common, target: 'shop', state, secret, ...app }, ...parts];
  const bindings = new Map(all.map((binding) => [binding.target, { binding }]));
  const directories = { state: '/srv/idunn' };
  return { bindings, directories, parts: new Map([['shop', parts]]), offsite: { exclude: [] } } as unknown as Fleet;
}

test('the status tells servers from the parts that are built with the app', () => {
  const fleet = fleetWith({});
  assert.deepEqual(appStatus(fleet, 'shop-redis'), { partOf: 'shop' });
  assert.deepEqual(appStatus(fleet, 'shop').parts, [
    { target: 'shop-postgres', server: 'postgres' },
    { target: 'shop-redis', server: 'redis' },
    { target: 'shop-api', sharesSource: true },
  ]);
});

test('servers are backed up with their app, and only a snapshot goes to the bucket', () => {
  const fleet = fleetWith({});
  assert.deepEqual(snapshotParts(fleet, 'shop'), ['shop-redis']);
  for (const server of ['shop-redis', 'shop-postgres']) {
    assert.match(whyOnlyWithApp(fleet, server)?.remedy ?? '', /idunn backup shop\.$/);
  }
  assert.equal(whyOnlyWithApp(fleet, 'shop-api'), null);
  assert.deepEqual([isCovered(fleet, 'shop-redis'), isCovered(fleet, 'shop-postgres')], [true, false]);
});

test('without a state in the app, its Redis is backed up by itself, and the bucket lacks its database server', () => {
  const fleet = fleetWith({ state: undefined, secret: {} });
  assert.equal(whyOnlyWithApp(fleet, 'shop-redis'), null);
  const server = new Map([...fleet.bindings].filter(([target]) => target === 'shop-postgres'));
  assert.match(lacksOf({ ...fleet, bindings: server }).join(), /shop-postgres: no service has a store in it/);
});

test('I15: a server with only a login in it is missing from the bucket, and no recovery starts it empty', () => {
  const serverIn = (fleet: Fleet) =>
    recoveryOf('shop-postgres', { fleet, faults: [] } as unknown as FleetReading, {}, []).server;
  assert.equal(serverIn(fleetWith({})), 'store');
  const fleet = fleetWith({ state: { root: '/srv/any' } });
  assert.equal(serverIn(fleet), undefined);
  assert.match(lacksOf(fleet).join(), /shop-postgres: no service has a store in it/);
});

test('in a recovery, a service waits for the stores that it may write to', () => {
  const needs = (fleet: Fleet, target: string) =>
    recoveryOf(target, { fleet, faults: [] } as unknown as FleetReading, {}, []).needsDataOf;
  const fleet = fleetWith({});
  assert.deepEqual([needs(fleet, 'shop-api'), needs(fleet, 'shop')], [['shop'], []]);
  assert.deepEqual(needs(fleetWith({ state: { root: '/srv/any' } }), 'shop-api'), []);
  const faulty = new Map([...fleet.bindings].filter(([target]) => target !== 'shop'));
  assert.deepEqual(needs({ ...fleet, bindings: faulty }, 'shop-api'), ['shop']);
  const beside = (other: object) => {
    const binding = { ...fleet.bindings.get('shop')?.binding, target: 'blog', ...other };
    return needs(
      { ...fleet, bindings: new Map<string, object>(fleet.bindings).set('blog', { binding }) } as Fleet,
      'blog',
    );
  };
  // Another app with a store of its own in that server goes on. One with only a login there waits.
  assert.deepEqual([beside({}), beside({ state: undefined })], [[], ['shop']]);
});

test('the possible loss is by the oldest upload that a restore would need', () => {
  const fleet = fleetWith({});
  const dayOf = (target: string, ...uploads: readonly string[]): string | undefined => {
    const objects = uploads.map((one) => `f/m/${one.replace(' ', '_2026-01-')}T03-00-00.000Z_manual.tar.gz.age`);
    const loss = possibleLoss(
      fleet,
      target,
      objects.flatMap((one) => storedAs(one, 1) ?? []),
    );
    return loss?.since?.slice(8, 10) ?? loss?.kind;
  };
  const others = ['shop-api 09', 'main.fleet 09'];
  assert.equal(dayOf('shop', 'shop 05', 'shop-redis 05', ...others), '05');
  assert.equal(dayOf('shop', 'shop 05', 'shop-redis 06', 'shop-redis 04', ...others), '04');
  assert.equal(dayOf('shop', 'shop 05', ...others), 'everything');
  assert.equal(dayOf('shop-postgres', 'shop 05', 'main.fleet 02'), '02');
  assert.equal(dayOf('shop-postgres', 'shop 05'), 'everything');
  assert.equal(possibleLoss(fleet, 'shop', undefined)?.kind, 'unknown');
  const { offsite: _, ...without } = fleet;
  assert.equal(possibleLoss(without, 'shop', undefined)?.kind, 'everything');
});

test('a role for an app covers its parts, except one that another app uses', () => {
  const fleet = fleetWith({});
  const coveredWith = (target: string, settings: object): string => {
    const binding = { target, secret: {}, ...fleet.bindings.get(target)?.binding, ...settings };
    const bindings = new Map<string, unknown>(fleet.bindings).set(target, { binding });
    return coveredParts({ ...fleet, bindings } as Fleet, 'shop').join(' ');
  };
  const link = { cache: { service: 'shop-redis' } };
  assert.equal(coveredWith('shop-api', { link }), 'shop-postgres shop-redis shop-api');
  assert.equal(coveredWith('blog', { link }), 'shop-postgres shop-api');
  assert.equal(coveredWith('blog', { secret: { db: { server: 'shop-postgres' } } }), 'shop-redis shop-api');
  assert.equal(coveredWith('shop-redis', { credential: [{ targets: ['shop', 'faulty'] }] }), 'shop-postgres shop-api');
  assert.equal(coveredWith('blog', { uses: ['shop-api/v1'] }), 'shop-postgres shop-redis');
  assert.deepEqual(coveredParts(fleet, 'shop-api'), []);
});

test('a server names the app whose backups hold its data', () => {
  for (const server of ['shop-postgres', 'shop-redis']) {
    assert.equal(serverStatus(fleetWith({}), server).server?.backedUpWith, 'shop');
    assert.equal(serverStatus(fleetWith({ state: undefined }), server).server?.backedUpWith, null);
  }
});
