import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codeOf, must } from '@idunn/authority/testing';
import type { CommandSecret } from '@idunn/config';
import { systemTimers as timers } from '@idunn/kernel';
import { readSecret, variablesOf } from './gather.ts';
import { ADA, storeBench, valuesOf } from './testing/store.ts';

const command = (words: readonly string[], more: Partial<CommandSecret> = {}): CommandSecret => ({
  name: 'token',
  command: words,
  environment: {},
  secrets: [],
  timeoutMs: 60_000,
  ...more,
});

test('a command gets its own environment and nothing of the daemon’s', async (t) => {
  const { store } = await storeBench(t);
  await store.set('shop', valuesOf({ vault: 'opens' }), ADA);
  const secrets = [{ name: 'vault', storedFor: 'shop', variables: ['VAULT'] }];
  const secret = command(['/usr/bin/env'], { environment: { A: '$b' }, secrets });
  const said = must(await readSecret(secret, { timers, secretStore: store, home: '/home/ada' })).toString();
  assert.equal(said, 'PATH=/usr/local/bin:/usr/bin:/bin\nHOME=/home/ada\nA=$b\nVAULT=opens\n');
});

test('F30: a command that fails is refused without a word of its output', async () => {
  const reasons = [
    [command(['/bin/sh', '-c', 'echo hunter2; echo hunter2 >&2; exit 4']), 'ended with exit status 4'],
    [command(['/bin/echo']), 'printed nothing'],
    [command(['/usr/bin/yes', 'hunter2']), 'printed more than 65536 bytes'],
    [
      command(['/bin/sleep', '1000'], { timeoutMs: 1 }),
      'did not end within 1 ms (secret.token.timeout_ms in the binding)',
    ],
    [command(['/usr/bin/no-such-vault']), 'cannot be started: ENOENT'],
  ] as const;
  for (const [secret, how] of reasons) {
    const read = await readSecret(secret, { timers });
    assert.equal(read.ok ? null : read.refusal.reason, `The command ${secret.command[0]} of secret token ${how}.`);
    assert.doesNotMatch(JSON.stringify(read), /hunter2/);
  }
});

test('binary data is a file’s, and never a variable’s', async () => {
  const binary = command(['/usr/bin/printf', 'a\\000b']);
  assert.deepEqual([...must(await readSecret(binary, { timers }))], [97, 0, 98]);
  assert.equal(codeOf(await readSecret({ ...binary, variables: ['KEY'] }, { timers })), 'secret-not-text');
});

test('a value inside a URL is percent-encoded, and elsewhere left as it is', () => {
  const around = { URL: { before: 'postgres://app:', after: '@db/x' }, DSN: { before: 'password=', after: '' } };
  const secret = { name: 'p', storedFor: 'db', variables: ['URL', 'DSN', 'ALONE'], around };
  assert.deepEqual(variablesOf([secret], [{ name: 'p', bytes: Buffer.from('a@/ø\r\n') }]), {
    URL: 'postgres://app:a%40%2F%C3%B8@db/x',
    DSN: 'password=a@/ø',
    ALONE: 'a@/ø',
  });
});
