import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectContainer } from '../run/engine-api.ts';
import type { ServiceOutline } from '../run/outline.ts';
import { policyOf } from '../run/services.ts';
import { type ExitVerdict, endingOf, type ObservedExit, verdictOn } from './exits.ts';

const verdict = (restart: string, facts: Partial<ObservedExit>, isOneOff = false) =>
  verdictOn(
    { isOneOff, policy: policyOf({ restart }) },
    { exitCode: 0, wasOutOfMemory: false, endedByItself: true, hasCompletedBefore: false, restarts: 0, ...facts },
  );

test('a container is brought back unless it was meant to end', () => {
  assert.equal(verdict('', {}), 'completed');
  assert.equal(verdict('', { endedByItself: false }), 'restart');
  assert.equal(verdict('', { endedByItself: false, hasCompletedBefore: true }), 'completed');
  assert.equal(verdict('', { exitCode: 1 }), 'restart');
  assert.equal(verdict('always', {}), 'restart');
  assert.equal(verdict('always', {}, true), 'completed');
  assert.equal(verdict('no', { exitCode: 1 }), 'left');
  assert.equal(verdict('no', { exitCode: 137, wasOutOfMemory: true }), 'restart');
  assert.equal(verdict('on-failure:2', { exitCode: 1, restarts: 2 }), 'left');
});

function ending(services: readonly Partial<ServiceOutline>[], found: Record<string, boolean>, completed = '') {
  const running = {
    services: services.map((one) => ({ joins: [], ...one }) as ServiceOutline),
    containers: services.map(({ name = '' }) => ({ id: name, service: name })),
    website: null,
    hosts: {},
  };
  const containers = Object.entries(found).map(([id, isRunning]) => ({ id, isRunning }) as ProjectContainer);
  return endingOf(running, containers, new Map<string, ExitVerdict>([[completed, 'completed']]))?.service;
}

test('the activation ends with the website, with what it joins, or with a container that was removed', () => {
  const services = [{ name: 'worker' }, { name: 'vpn' }, { name: 'web', isWebsite: true, joins: ['vpn'] }];
  assert.equal(ending(services, { worker: false, vpn: true, web: true }), undefined);
  assert.equal(ending(services, { worker: false, vpn: false, web: false }), 'web');
  assert.equal(ending(services, { worker: true, vpn: false, web: true }), 'vpn');
  assert.equal(ending(services, { vpn: true, web: true }), 'worker');
  assert.equal(ending(services, { vpn: true, web: true }, 'worker'), undefined);
});

test('without a website, it ends once nothing runs that should', () => {
  const services = [{ name: 'seed', isOneOff: true }, { name: 'a' }, { name: 'b' }];
  assert.equal(ending(services, { a: false, b: true }), undefined);
  assert.equal(ending(services, { seed: false, a: false, b: false }), 'a');
});
