import assert from 'node:assert/strict';
import { test } from 'node:test';
import { wishesOf } from './wishes.ts';

function read(fields: Record<string, string>) {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields)) form.set(name, value);
  const answer = wishesOf(form);
  return answer.ok ? answer.value : answer.refusal;
}

test('a source is read as people paste it', () => {
  for (const [from, typed, wanted] of [
    ['git', ' git.example.org/acme/shop ', { origin: 'https://git.example.org/acme/shop' }],
    ['git', 'git clone git@example.org:acme/shop.git', { origin: 'git@example.org:acme/shop.git' }],
    [
      'git',
      'https://example.org/a/b/-/tree/fix/x?ref_type=heads',
      { origin: 'https://example.org/a/b', branch: 'fix/x' },
    ],
    ['image', 'https://hub.docker.com/_/nginx', { origin: 'nginx' }],
    ['image', 'docker pull ghcr.io/acme/wiki:4', { origin: 'ghcr.io/acme/wiki:4' }],
  ] as const)
    assert.partialDeepStrictEqual(read({ from, origin: typed }), wanted);
});

test('only a plain variable can have a placeholder, and a refusal quotes no secret', () => {
  assert.partialDeepStrictEqual(read({ Variables: 'DB={state}/db # kept', Secrets: 'KEY="{port}"\r\n' }), {
    settings: { DB: '{state}/db' },
    variables: [{ name: 'KEY', value: '{port}', secret: true }],
  });
  const refused = JSON.stringify(read({ Secrets: 'A=1\nhunter2' }));
  assert.match(refused, /line 2/i);
  assert.doesNotMatch(refused, /hunter2/);
});
