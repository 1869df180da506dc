import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isInGitScope, parseGitScope, secretOfGitScope } from './git-scope.ts';

test('a scope is read from what people paste', () => {
  for (const typed of [
    'github.com/acme',
    ' https://GitHub.com/Acme/ ',
    'git@github.com:acme',
    'ssh://git@github.com/acme',
  ])
    assert.equal(parseGitScope(typed), 'github.com/acme');
  for (const typed of ['', '*.github.com', 'http://github.com', 'github.com/../x', 'https://u:p@github.com'])
    assert.equal(parseGitScope(typed), null, typed);
});

test('a scope holds only the repositories of its owner, on its host and port', () => {
  for (const origin of [
    'https://github.com/Acme/shop.git',
    'git@github.com:acme/shop',
    'ssh://git@github.com/acme/a/b',
  ])
    assert.ok(isInGitScope(origin, 'github.com/acme') && isInGitScope(origin, 'github.com'), origin);
  for (const origin of [
    'https://github.com/acme-labs/shop',
    'https://github.com.example.org/acme/shop',
    'https://sub.github.com/acme/shop',
    'https://github.com:8443/acme/shop',
    'https://example.org/github.com/acme/shop',
    'https://github.com/acme/../other/shop',
    'https://github.com/acme/..%2fother/shop',
    'git@github.com:acme/../other/shop',
    '/github.com/acme/shop',
  ])
    assert.ok(!isInGitScope(origin, 'github.com/acme'), origin);
  assert.ok(isInGitScope('ssh://git@example.org:2222/a/b', 'example.org:2222'));
});

test('scopes that look alike have different secrets', () => {
  assert.notEqual(secretOfGitScope('token', 'example.org/a'), secretOfGitScope('token', 'example.org-a'));
});
