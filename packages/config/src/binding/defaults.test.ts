import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultAt } from '../document/document.ts';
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
  return [backup_schedule, backup_keep, binding.watch?.roll_back, binding.route?.trusted_proxies];
};
const NAMED = 'defaults = "2027"';

test('only a binding that names the set gets its defaults', () => {
  assert.deepEqual(choicesOf(NAMED), ['0 3 * * *', 7, true, []]);
  assert.deepEqual(choicesOf('endpoint = {}'), [undefined, undefined, undefined, undefined]);
});

test('a written value beats a default, and false turns it off', () => {
  assert.deepEqual(choicesOf(`${NAMED}\nwatch.duration = "1m"`, 'backup_keep = 2'), ['0 3 * * *', 2, true, []]);
  const off = choicesOf(`${NAMED}\nwatch.roll_back = false`, 'backup_schedule = false');
  assert.deepEqual(off, [undefined, undefined, false, []]);
  assert.equal(bindingWith(`${NAMED}\nroute.trusted_proxies = false`).ok, false);
});

test('an unknown set, and a value in the place of a table, are refused by name', () => {
  assert.match(JSON.stringify(bindingWith('defaults = "2030"')), /defaults: .*2027/);
  assert.match(JSON.stringify(bindingWith(`${NAMED}\nwatch = 3`)), /watch: /);
});

test('a fault in a default shows the line that brings it, and the way out', () => {
  const fault = faultAt(parsed(NAMED).document, ['continuity', 'failed_after_ms'], 'invalid-value', 'not here');
  assert.equal(fault.text, NAMED);
  assert.match(fault.message, /reference\/defaults\.md/);
});
