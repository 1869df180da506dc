import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RedisWrites } from '@idunn/stores';
import { whyWritesRefused } from './refused-writes.ts';

const MIB = 2 ** 20;
const SERVER = { target: 'queue', options: '' };
const WELL: RedisWrites = { refusal: null, refusedForMemory: 7, usedBytes: 257 * MIB, limitBytes: 256 * MIB };
const commandFor = (options: string, found: Partial<RedisWrites>): string | undefined =>
  whyWritesRefused({ ...SERVER, options }, { ...WELL, ...found }, WELL)?.remedy.split('run: ')[1];

test('the advice for a full server doubles its memory, and keeps its other options', () => {
  assert.equal(commandFor('', { refusal: 'OOM' }), "idunn env set queue SERVER_OPTIONS='--maxmemory 512mb'");
  assert.equal(
    commandFor('--maxmemory 1gb --maxmemory-policy volatile-lru', { refusal: 'OOM', limitBytes: 1_024 * MIB }),
    "idunn env set queue SERVER_OPTIONS='--maxmemory-policy volatile-lru --maxmemory 2048mb'",
  );
  const limited = whyWritesRefused({ ...SERVER, memoryBytes: 400 * MIB }, { ...WELL, refusal: 'OOM' });
  assert.match(limited?.remedy ?? '', /set limits\.memory_bytes = 1073741824/);
});

test('writes that other clients were refused count, but only new ones', () => {
  assert.match(commandFor('', { refusedForMemory: 8 }) ?? '', /maxmemory/);
  assert.equal(commandFor('', {}), undefined);
  assert.equal(whyWritesRefused(SERVER, WELL), null);
});

test('a restart mends what a client has set, but not what the options say', () => {
  assert.equal(commandFor('--hz 20', { refusal: 'READONLY' }), 'idunn restart queue');
  assert.equal(
    commandFor('--replicaof old 6379 --hz 20 --min-replicas-to-write 1', { refusal: 'READONLY' }),
    "idunn env set queue SERVER_OPTIONS='--hz 20'",
  );
});
