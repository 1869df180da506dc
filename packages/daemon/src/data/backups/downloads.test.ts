import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { randomIds } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { BackupDownloads, DOWNLOADS_LIMIT, TICKET_LIFETIME_MS } from './downloads.ts';

const ORDER = { target: 'shop', actor: 'ada', file: '/backups/one' };
const content = (): Readable => Readable.from([Buffer.from('da'), Buffer.from('ta')]);

test('a ticket works once, for its owner and its service', async () => {
  const downloads = new BackupDownloads({ timers: new FakeTime(), ids: randomIds });
  const ticket = must(await downloads.prepare(ORDER, content()));
  assert.equal(downloads.redeem(ticket, { ...ORDER, actor: 'eve' }).ok, false);
  assert.equal(downloads.redeem(ticket, { ...ORDER, target: 'blog' }).ok, false);
  const download = must(downloads.redeem(ticket, ORDER));
  assert.equal(downloads.redeem(ticket, ORDER).ok, false);
  assert.equal(await text(download.content), 'data');
});

test('tickets are limited, and expire', async () => {
  const timers = new FakeTime();
  const downloads = new BackupDownloads({ timers, ids: randomIds });
  const tickets = await Promise.all(Array.from({ length: DOWNLOADS_LIMIT }, () => downloads.prepare(ORDER, content())));
  assert.equal((await downloads.prepare(ORDER, content())).ok, false);
  timers.pass(TICKET_LIFETIME_MS);
  for (const ticket of tickets) assert.equal(downloads.redeem(must(ticket), ORDER).ok, false);
});

test('a file that cannot be read gets no ticket', async () => {
  const downloads = new BackupDownloads({ timers: new FakeTime(), ids: randomIds });
  const prepared = await downloads.prepare(
    ORDER,
    content().map(() => Promise.reject(new Error('it is gone'))),
  );
  assert.equal(!prepared.ok && prepared.refusal.reason, 'it is gone');
});
