import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type BindingDocument, parseBinding } from '@idunn/config';
import { imageBindingText } from '@idunn/init';
import { withHostVariables } from '../../apps/domains/host-variables.ts';
import { draftText } from '../../apps/project-binding/text.ts';
import { correctableIn, withCorrected } from './settings.ts';

function bound(text: string): BindingDocument {
  const parsed = parseBinding(text, 'shop.toml');
  return parsed.ok ? parsed.value : assert.fail(JSON.stringify(parsed.refusal));
}

const projectWith = (lines: string): string =>
  `${draftText('shop', { commit: 'a'.repeat(40) }, '/srv/shop')}website = "web:3000"\n${lines}\n` +
  '[route]\nlisten = { host = "127.0.0.1", port = 8080 }\n';

test('an image gets another port and a health path', () => {
  const image = { target: 'shop', image: 'wiki', protocol: 'http', volumes: [], variables: [] } as const;
  const before = bound(imageBindingText(image, { stateRoot: '/srv/shop', port: 8080 }));
  const wanted = { containerPort: '3000', health: '/up' };
  assert.deepEqual(correctableIn(bound(withCorrected(before, { ...wanted, website: 'db' })).binding), wanted);
});

test('the website of a project that reaches the machine stays', () => {
  assert.equal(bound(withCorrected(bound(projectWith('')), { website: 'api' })).binding.compose?.website, 'api');
  const text = projectWith('grants = ["host-path:/media"]');
  assert.equal(withCorrected(bound(text), { website: 'api' }), text);
});

test('variables follow a port that is opened and closed', () => {
  const closed = projectWith('[environment]\nALLOWED_HOSTS = "*"\nSERVICE_URL_WEB = "http://127.0.0.1:8080/app"');
  const moved = (text: string, host: string): string =>
    withHostVariables(bound(text), bound(text.replace(/host = "\S+"/, `host = "${host}"`)), '203.0.113.5').text;
  const open = moved(closed, '0.0.0.0');
  assert.match(open, /"\*"\nSERVICE_URL_WEB = "http:\/\/203\.0\.113\.5:8080\/app"/);
  assert.equal(moved(open, '127.0.0.1'), closed);
});
