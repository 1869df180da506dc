import assert from 'node:assert/strict';
import { chmod, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@idunn/kernel';
import { type Keyring, openKeyring } from './keyring.ts';

async function stateDirectory(t: TestContext): Promise<string> {
  const state = await mkdtemp(join(tmpdir(), 'idunn-keys-'));
  t.after(() => rm(state, { recursive: true }));
  return state;
}

test('a target’s signer is made when its binding is admitted, once, for its owner only', async (t) => {
  const state = await stateDirectory(t);
  const keyring = openKeyring(state, systemClock());
  const missing = await keyring.signer('ghostlight');
  assert.equal(missing.ok ? '' : missing.refusal.code, 'key-missing');
  const made = await keyring.admit('ghostlight');
  const again = await openKeyring(state, systemClock()).admit('ghostlight');
  assert.ok(made.ok && again.ok);
  assert.equal(again.value.record.keyId, made.value.record.keyId);
  assert.equal((await stat(join(state, 'keys/signers/ghostlight'))).mode & 0o777, 0o600);
  const other = await keyring.create('ghostlight');
  assert.equal(other.ok ? '' : other.refusal.code, 'key-exists');
  assert.ok((await keyring.authority()).ok);
  assert.deepEqual(
    (await keyring.list()).keys.map(({ name, purpose }) => [name, purpose]),
    [
      ['authority', 'authority'],
      ['ghostlight', 'service-signer'],
    ],
  );
});

test('I9: a machine whose wall clock is wrong signs on with the keys that it has', async (t) => {
  const state = await stateDirectory(t);
  const at = (wallMs: number) => openKeyring(state, { ...systemClock(), wallMs: () => wallMs });
  const made = [await at(Date.UTC(2026, 10)).authority(), await at(Date.UTC(2026, 10)).admit('ghostlight')];
  for (const wallMs of [0, Date.UTC(2026, 9), Date.UTC(2099, 0)]) {
    const keyring = at(wallMs);
    const now = [await keyring.authority(), await keyring.signer('ghostlight')];
    assert.deepEqual(
      now.map((key) => (key.ok ? key.value.record : key.refusal)),
      made.map((key) => key.ok && key.value.record),
    );
  }
});

test('I10: a key whose public record cannot be read is listed with the reason, not left out', async (t) => {
  const state = await stateDirectory(t);
  const keyring = openKeyring(state, systemClock());
  await keyring.authority();
  await keyring.admit('ghostlight');
  await writeFile(join(state, 'keys/signers/ghostlight.json'), 'no record');
  const { keys, unreadable } = await keyring.list();
  assert.deepEqual(
    keys.map(({ name }) => name),
    ['authority'],
  );
  assert.deepEqual(
    unreadable.map(({ name, refusal }) => [name, refusal.code]),
    [['ghostlight', 'key-malformed']],
  );
});

test('a key that others may have read is refused, never replaced', async (t) => {
  const state = await stateDirectory(t);
  const keyring = openKeyring(state, systemClock());
  await keyring.admit('ghostlight');
  await chmod(join(state, 'keys/signers/ghostlight'), 0o644);
  const refused = await keyring.admit('ghostlight');
  assert.equal(refused.ok ? '' : refused.refusal.code, 'key-readable-by-others');
});

test('a successor goes into the next plan; what was planned before keeps its signer', async (t) => {
  const state = await stateDirectory(t);
  const keyring = openKeyring(state, systemClock());
  const idOf = async (opened: Keyring, keyId?: string): Promise<string> => {
    const key = await opened.signer('ghostlight', keyId);
    return key.ok ? key.value.record.keyId : key.refusal.code;
  };
  await keyring.admit('ghostlight');
  const old = await idOf(keyring);
  assert.ok((await keyring.succeed('ghostlight')).ok);
  const next = await idOf(keyring);
  assert.notEqual(next, old);
  for (const opened of [keyring, openKeyring(state, systemClock())]) {
    assert.ok((await opened.admit('ghostlight')).ok);
    assert.deepEqual([await idOf(opened), await idOf(opened, old), await idOf(opened, next)], [next, old, next]);
    assert.deepEqual(
      opened.anchors('ghostlight').map(({ keyId }) => keyId),
      [next, old],
    );
  }
  await keyring.retire('ghostlight', old);
  assert.equal(keyring.anchors('ghostlight').length, 2, 'the one in use stays');
  await keyring.retire('ghostlight', next);
  assert.deepEqual(
    keyring.anchors('ghostlight').map(({ keyId }) => keyId),
    [next],
  );
  const { keys } = await keyring.list();
  assert.deepEqual(
    keys.map(({ name, keyId }) => [name, keyId]),
    [['ghostlight', next]],
  );
  const again = await keyring.create('ghostlight');
  assert.equal(again.ok ? '' : again.refusal.code, 'key-exists');
});

test('I6: wherever making or retiring a signer is cut off, the newest whole one signs', async (t) => {
  const state = await stateDirectory(t);
  const file = (name: string): string => join(state, 'keys/signers', name);
  const keyring = openKeyring(state, systemClock());
  const first = await keyring.admit('ghostlight');
  const made = await keyring.succeed('ghostlight');
  assert.ok(first.ok && made.ok);
  const newest = async (): Promise<string> => {
    const key = await openKeyring(state, systemClock()).admit('ghostlight');
    return key.ok ? key.value.record.keyId : key.refusal.code;
  };
  // Cut off between the private half and the public record, which makes it whole.
  await rm(file('ghostlight~2.json'));
  assert.equal(await newest(), first.value.record.keyId);
  const finished = await keyring.succeed('ghostlight');
  assert.ok(finished.ok);
  assert.equal(finished.value.record.keyId, made.value.record.keyId, 'the half that was there is finished');
  // Cut off between the private half and the public record of the one that goes.
  await rm(file('ghostlight'));
  assert.equal(await newest(), made.value.record.keyId);
  await keyring.retire('ghostlight', made.value.record.keyId);
  assert.deepEqual((await readdir(join(state, 'keys/signers'))).toSorted(), ['ghostlight~2', 'ghostlight~2.json']);
});

test('a removal deletes the draft of a key that a crash has left, and no other target’s', async (t) => {
  const state = await stateDirectory(t);
  const keyring = openKeyring(state, systemClock());
  await keyring.admit('shop');
  const signers = join(state, 'keys/signers');
  for (const name of ['.shop.json.1a.draft', '.shop.1a.draft', '.shop-2.1a.draft'])
    await writeFile(join(signers, name), '');
  await keyring.remove('shop');
  assert.deepEqual(await readdir(signers), ['.shop-2.1a.draft']);
});
