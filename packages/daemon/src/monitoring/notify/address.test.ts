import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AddChannelRequest } from '@idunn/schemas';
import { destinationOf } from './address.ts';

const KEY = 'sesamesesamesesamesesame00';
const BOT = `123456:${KEY}-ABCDEFGH`;
const to = ['ops@example.org'];

test('a URL is understood as its service hands it out', () => {
  const cases: readonly (readonly [string, string, Partial<AddChannelRequest>?, string?])[] = [
    ['slack', ` https://hooks.slack.com/services/T0/B0/${KEY}\r\n`],
    ['discord', `https://discord.com/api/webhooks/1/${KEY}?thread_id=2`],
    ['discord', `https://canary.discordapp.com/api/v10/webhooks/1/${KEY}`],
    ['mattermost', `https://example.org/chat/hooks/${KEY}`],
    ['telegram', BOT, { to: ['-100'] }, `https://api.telegram.org/bot${BOT}/sendMessage`],
    [
      'telegram',
      `https://api.telegram.org/bot${BOT}/getMe?chat_id=7`,
      {},
      `https://api.telegram.org/bot${BOT}/sendMessage`,
    ],
    ['ntfy', `ntfy.sh/${KEY}`, {}, `https://ntfy.sh/${KEY}`],
    ['ntfy', `https://:tk_${KEY}@push.example.org/alerts`, { kind: 'ntfy' }],
    ['heartbeat', `https://hc-ping.com/${KEY}`],
    ['heartbeat', `http://kuma.lan:3001/api/push/${KEY}?status=up&msg=OK&ping=`],
    ['mail', `smtps://apikey:${KEY}@smtp.example.org`, { to }],
  ];
  for (const [kind, url, more, stored = url.trim()] of cases) {
    const found = destinationOf({ url, ...more });
    assert.deepEqual(found.ok && [found.value.kind, found.value.url], [kind, stored]);
  }
});

test('F30: a refusal says what is missing, and quotes nothing', () => {
  const cases: readonly (readonly [RegExp, string, Partial<AddChannelRequest>?])[] = [
    [/not an https/, ''],
    [/not an https/, `file:///${KEY}`],
    [/--kind/, `https://hooks.slack.com.example.org/${KEY}`],
    [/--to ID/, BOT],
    [/bot token/, `https://api.telegram.org/${KEY}`],
    [/unencrypted/, `http://ada:${KEY}@ntfy.example.org/alerts`],
    [/%25/, `smtp://ada:${KEY}%@example.org`, { to }],
    [/%2F/, `smtp://ada:25/${KEY}@example.org`, { to }],
    [/recipient/, `smtp://ada:${KEY}@example.org`],
    [/plain addresses/, 'smtp://example.org', { to: ['a@example.org\r\nBcc: b@example.org'] }],
    [/only mail/, `https://example.org/${KEY}`, { kind: 'mail' }],
    [/--to is for/, `ntfy.sh/${KEY}`, { to }],
    [/no messages/, `https://hc-ping.com/${KEY}`, { deployments: true }],
  ];
  for (const [expected, url, more] of cases) {
    const text = JSON.stringify(destinationOf({ url, ...more }));
    assert.match(text, expected);
    assert.ok(!text.includes(KEY), text);
  }
});
