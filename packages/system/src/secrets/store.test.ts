import assert from 'node:assert/strict';
import { chmodSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { codeOf, must } from '@idunn/authority/testing';
import type { Batch, CommitResult, RecordValue } from '@idunn/kernel';
import { keyIn, SECRET_KIND } from './records.ts';
import { createSecretStore, SECRETS_LIMIT } from './store.ts';
import { ADA, storeBench, valuesOf } from './testing/store.ts';

test('F30: a value is read back, is in no file, and each change is recorded with who made it', async (t) => {
  const { store, records, directory, keyFile } = await storeBench(t);
  await store.set('shop', valuesOf({ a: 'hunter2-first', b: 'hunter2-other' }), ADA);
  const changes = await store.set('shop', valuesOf({ a: 'hunter2-second', b: 'hunter2-other' }), {
    ...ADA,
    reason: 'leak',
  });
  assert.deepEqual(must(changes), [
    { name: 'a', change: 'changed', version: 2 },
    { name: 'b', change: 'unchanged', version: 1 },
  ]);
  assert.equal(must(await store.read('shop', 'a')).toString(), 'hunter2-second');
  assert.equal(codeOf(await store.read('blog', 'a')), 'secret-not-set');
  must(await store.remove('shop', 'b', ADA));
  assert.equal(codeOf(await store.remove('shop', 'b', ADA)), 'secret-not-set');
  assert.deepEqual(
    (await records.history()).slice(2).map(({ kind, actor, body }) => [kind, actor, body]),
    [
      ['secret.set', 'login:ada', { name: 'a', version: 2, reason: 'leak' }],
      ['secret.removed', 'login:ada', { name: 'b', version: 1 }],
    ],
  );
  for (const name of readdirSync(directory)) assert.ok(!readFileSync(join(directory, name)).includes('hunter2'), name);
  assert.equal(statSync(keyFile).mode & 0o777, 0o600);
});

test('adding never replaces a value, not even one that is added at the same time', async (t) => {
  const { store } = await storeBench(t);
  await Promise.all([
    store.add('shop', valuesOf({ a: 'first' }), ADA),
    store.add('shop', valuesOf({ a: 'second', b: 'other' }), ADA),
  ]);
  assert.equal(must(await store.read('shop', 'a')).toString(), 'first');
  assert.equal(must(await store.read('shop', 'b')).toString(), 'other');
});

test('a golden record decrypts under its key, and only in its own place', async (t) => {
  const { store, records, keyFile } = await storeBench(t);
  writeFileSync(keyFile, `${Buffer.alloc(32, 7).toString('base64')}\n`, { mode: 0o600 });
  const next = JSON.parse(readFileSync(new URL('../../golden/secret-v1.json', import.meta.url), 'utf8')) as RecordValue;
  const keys = ['shop', 'blog'].map((target) => keyIn(SECRET_KIND, target, 'DATABASE_URL'));
  await records.commit({ mutations: keys.map((key) => ({ key, expect: 'absent', next })) });
  assert.equal(must(await store.read('shop', 'DATABASE_URL')).toString(), 'postgres://golden');
  assert.equal(codeOf(await store.read('blog', 'DATABASE_URL')), 'secret-key-unusable');
});

test('I6: a death before or after the write of a key rotation loses nothing, and the next one ends it', async (t) => {
  const bench = await storeBench(t);
  const { store, records, keyFile } = bench;
  await store.set('shop', valuesOf({ a: 'stored' }), ADA);
  await store.given.keep('shop', 'act-1', valuesOf({ a: 'given' }));
  const first = readFileSync(keyFile, 'utf8');
  const isWhole = async (): Promise<void> => {
    assert.equal(must(await store.read('shop', 'a')).toString(), 'stored');
    assert.deepEqual(must(await store.given.of('act-1')), valuesOf({ a: 'given' }));
  };
  for (const isWritten of [false, true]) {
    const commit = async (batch: Batch): Promise<CommitResult> => {
      if (isWritten) await records.commit(batch);
      throw new Error('died');
    };
    const dying = { get: records.get.bind(records), list: records.list.bind(records), commit };
    await assert.rejects(createSecretStore({ ...bench, records: dying }).rotateKey(ADA), /died/);
    await isWhole();
  }
  assert.equal(must(await store.rotateKey(ADA)), 1);
  await isWhole();
  assert.equal(readFileSync(keyFile, 'utf8').length, first.length);
  writeFileSync(keyFile, first);
  assert.equal(codeOf(await store.read('shop', 'a')), 'secret-key-unusable');
});

test('a key that is exposed or lost is refused, and setting the secret again mends a loss', async (t) => {
  const { store, keyFile } = await storeBench(t);
  await store.set('shop', valuesOf({ a: 'one' }), ADA);
  chmodSync(keyFile, 0o644);
  assert.equal(codeOf(await store.read('shop', 'a')), 'secret-key-unusable');
  rmSync(keyFile);
  assert.equal(codeOf(await store.read('shop', 'a')), 'secret-key-unusable');
  assert.equal(codeOf(await store.rotateKey(ADA)), 'secret-key-unusable');
  await store.set('shop', valuesOf({ a: 'one' }), ADA);
  assert.equal(must(await store.read('shop', 'a')).toString(), 'one');
});

test('past the limit nothing is stored; removeAll takes all of one target and nothing of another', async (t) => {
  const { store } = await storeBench(t);
  const many = Array.from({ length: SECRETS_LIMIT }, (_, index) => ({ name: `s${index}`, bytes: Buffer.from('x') }));
  for (const target of ['shop', 'shop-two']) {
    must(await store.set(target, many, ADA));
    await store.given.keep(target, `act-${target}`, valuesOf({ a: 'given' }));
  }
  assert.equal(codeOf(await store.set('shop', valuesOf({ s0: 'y', more: 'y' }), ADA)), 'secrets-too-many');
  assert.equal(must(await store.read('shop', 's0')).toString(), 'x');
  assert.equal((await store.list()).length, 2 * SECRETS_LIMIT);
  assert.equal((await store.removeAll('shop', ADA)).length, SECRETS_LIMIT);
  assert.deepEqual(await store.removeAll('shop', ADA), []);
  assert.equal((await store.list()).length, SECRETS_LIMIT);
  assert.equal(must(await store.given.of('act-shop')).length, 0);
  assert.equal(must(await store.given.of('act-shop-two')).length, 1);
});
