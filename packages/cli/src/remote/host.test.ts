import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { shellLine } from '@idunn/install/shell';
import { destinationOf, hostOf } from './host.ts';

test('a host becomes the arguments of ssh, and leaves to its configuration what it does not name', () => {
  for (const [url, words] of [
    ['ssh://prod', 'prod'],
    ['ssh://ada@example.org:2222/', '-p 2222 ada@example.org'],
    ['ssh://ada@corp.example@[::1]:22', '-p 22 ada@corp.example@::1'],
  ] as const) {
    assert.equal(destinationOf(hostOf(url) ?? assert.fail(url), null).join(' '), words);
  }
});

test('what ssh could take for an option, or a shell for a command, is no host', () => {
  const rests = ['', '-oProxyCommand=x', '-l@a', 'a b', '$(x)', 'a:0', 'a:65536', 'a/srv/fleet', 'ada:secret@a'];
  for (const url of ['a', 'http://a', ...rests.map((rest) => `ssh://${rest}`)]) assert.equal(hostOf(url), null, url);
});

test('a shell makes the same words of a line', () => {
  const words = ['', "it's", '$HOME', '`id`', 'a b', '~', '*', '"', '\\', 'a\nb', '--to=x'];
  const printed = execFileSync('sh', ['-c', shellLine(['printf', '%s\\0', ...words])], { encoding: 'utf8' });
  assert.deepEqual(printed.split('\0').slice(0, -1), words);
});
