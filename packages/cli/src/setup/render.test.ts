import assert from 'node:assert/strict';
import { test } from 'node:test';
import { environmentText } from '@idunn/install/setup';
import { withoutPasswords } from './render.ts';

test('a plan shows no password of a proxy', () => {
  const text = environmentText({ PATH: '/a@b', HTTPS_PROXY: 'http://ada:p@ss@proxy:3128', http_proxy: 'ada:pw@proxy' });
  const actions = [{ kind: 'write', path: '/daemon.env', text, mode: '0600' }] as const;
  const [shown] = withoutPasswords({ changes: [{ what: '', actions }], kept: [] }).changes[0]?.actions ?? [];
  assert.ok(shown?.kind === 'write');
  assert.match(shown.text, /\nPATH="\/a@b"\nHTTPS_PROXY="http:\/\/…@proxy:3128"\nhttp_proxy="…@proxy"\n$/);
});
