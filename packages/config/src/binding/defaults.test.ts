import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultAt } from '../document/document.ts';
import { checkBindingForAgent } from '../plan/other-machine.ts';
import { parseBinding } from './parse.ts';

const bindingWith = (top: string, state = '') =>
  parseBinding(
    `schema = "idunn.binding/v1"\ntarget = "shop"\n${top}
source = { origin = "/srv/git/shop", ref = "refs/heads/main", minimum_revision = "${'a'.repeat(40)}" }
route.listen.port = 8080\n[state]\nroot = "/srv/shop"\n${state}`,
    'shop.toml',
  );
const parsed = (top: string, state?: string) => {
  const outcome = bindingWith(top, state);
  return outcome.ok ? outcome.value : assert.fail(outcome.refusal.reason);
};
const choicesOf = (top: string, state?: string) => {
  const { binding } = parsed(top, state);
  const { backup_schedule, backup_keep } = binding.state ?? {};
  return [backup_schedule, backup_keep, binding.watch?.roll_back, binding.continuity.failed_after_ms];
};
const OF_0_3 = 'defaults = "2027"';

test('a binding has the same defaults, whichever version wrote it', () => {
  for (const top of [OF_0_3, 'endpoint = {}', '']) assert.deepEqual(choicesOf(top), ['0 3 * * *', 7, true, 60_000]);
});

test('a written value beats a default, and false turns it off', () => {
  assert.deepEqual(choicesOf('watch.duration = "1m"', 'backup_keep = 2'), ['0 3 * * *', 2, true, 60_000]);
  const off = choicesOf('watch.roll_back = false\ncontinuity.failed_after_ms = false', 'backup_schedule = false');
  assert.deepEqual(off, [undefined, undefined, false, undefined]);
  assert.equal(bindingWith('route.trusted_proxies = false').ok, false);
});

test('a copy of production gets no backups, and a project is not restarted as a whole', () => {
  assert.deepEqual(choicesOf('staging_of = "store"'), [undefined, undefined, true, 60_000]);
  assert.deepEqual(choicesOf('compose = {}'), ['0 3 * * *', 7, true, undefined]);
});

test('a route believes programs of its machine only if a proxy there is likely', () => {
  const PUBLIC = 'route.listen.host = "0.0.0.0"';
  const trusted = (top: string) => parsed(top).binding.route?.trusted_proxies;
  assert.deepEqual([PUBLIC, OF_0_3].map(trusted), [[], []]);
  assert.deepEqual(['', `${PUBLIC}\ncompose = {}`].map(trusted), [undefined, undefined]);
});

test('a public project with allowed addresses believes nobody, unless only the header keeps visitors out', () => {
  const trusted = (host: string, allow: string) =>
    parsed(`route.listen.host = "${host}"\nroute.allow = ["${allow}"]\ncompose = {}`).binding.route?.trusted_proxies;
  assert.deepEqual(trusted('0.0.0.0', '192.0.2.0/24'), []);
  assert.deepEqual([trusted('0.0.0.0', '127.0.0.0/8'), trusted('127.0.0.1', '192.0.2.0/24')], [undefined, undefined]);
});

test('a default that a machine lacks does not stop a deployment there, and the written value does', () => {
  const isRefused = (state: string): boolean =>
    checkBindingForAgent(parsed('node = "raven"', state), ['agent', 'windows']).some(
      ({ field }) => field === 'state.backup_schedule',
    );
  assert.deepEqual(['', 'backup_schedule = "0 3 * * *"'].map(isRefused), [false, true]);
});

test('an unknown set, and a value in the place of a table, are refused by name', () => {
  assert.match(JSON.stringify(bindingWith('defaults = "2030"')), /defaults: .*2027/);
  assert.match(JSON.stringify(bindingWith('watch = 3')), /watch: /);
});

test('a fault in a default says that it is one', () => {
  const fault = faultAt(parsed('').document, ['continuity', 'failed_after_ms'], 'invalid-value', 'not here');
  assert.match(fault.message, /set by default .*reference\/defaults\.md/);
});
