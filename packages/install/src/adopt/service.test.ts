import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandOf } from './service.ts';

test('the next command names the fleet if this one had to', () => {
  const [unit, directory] = [{ name: 'a.service', user: true }, '/home/ada/my fleet'];
  assert.equal(commandOf(unit, { directory, by: '--fleet' }), `idunn adopt --user a.service --fleet '${directory}'`);
  assert.equal(commandOf(unit, { directory, by: directory }), 'idunn adopt --user a.service');
});
