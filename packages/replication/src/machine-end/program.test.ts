import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, seen, type Timers } from '@idunn/kernel';
import { programEnd, programScale } from './program.ts';
import { COMMAND_LIMIT_MS } from './run-command.ts';

const WEB3 = { name: 'web3', identity: 'id' };
const OFF = String.raw`printf '{"machine":"%s","state":"off"}\r\n' "$1"`;
const script = (lines: string, ...words: string[]): string[] => ['/bin/sh', '-c', lines, 'switch', ...words];

test('the word off, for that machine, with exit status 0, is a proof', async () => {
  assert.deepEqual(await programEnd(script(`echo turning >&2; ${OFF}`, '{machine}')).prove(WEB3), seen('off'));
});

test('nothing else is a proof, and the answer says what happened', async () => {
  for (const [command, because] of [
    [script(OFF, 'web2'), /printed \{"machine":"web2","state":"off"\}, not \{"machine":"web3"/],
    [script(`echo '{"machine":"web3","state":"accepted"}'`), /accepted/],
    [script('true'), /printed nothing/],
    [script(`${OFF}; echo no route >&2; exit 3`, '{machine}'), /exit status 3 \(no route\)/],
    [script(`${OFF}; yes`, '{machine}'), /printed more than/],
    [['/usr/bin/no-such-switch'], /cannot be started: ENOENT/],
  ] as const) {
    const answer = await programEnd(command).prove(WEB3);
    assert.match(answer.kind === 'unknown' ? answer.because : answer.kind, because);
  }
});

test('a program that does not end in time proves nothing', async () => {
  const timers: Timers = {
    after(delayMs, fire) {
      assert.equal(delayMs, COMMAND_LIMIT_MS);
      setImmediate(fire);
      return () => {};
    },
  };
  const answer = await programEnd(script(`${OFF}; sleep 600`, '{machine}'), timers).prove(WEB3);
  assert.deepEqual(answer, { kind: 'unknown', because: '/bin/sh did not end within 60 s' });
});

test('the scale program gets its step after its own arguments', async () => {
  const scale = programScale(script('echo "$*" >&2; [ "$*" = "group shrink web3" ]', 'group'));
  assert.deepEqual(await scale.shrink('web3'), ok('asked'));
  const grown = await scale.grow();
  assert.equal(!grown.ok && grown.refusal.reason, 'Asked to grow, /bin/sh ended with exit status 1 (group grow).');
});
