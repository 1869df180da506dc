import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { exchange, finishExchange, INCOMING, replacedIn } from './exchange.ts';
import { inspectState } from './inspect-state.ts';

const OLD = ['data/app.db', 'data/app.db-wal', 'uploads/a', 'uploads/inner.db', '.idunn-lease'];
const NEW = ['data/app.db', 'uploads/b', 'uploads/inner.db', '.idunn-lease'];
const claim = {
  schema: 'idunn.owner-claim/v1',
  fleet: 'home',
  target: 'app',
  stateId: 'app',
  highestEpoch: 7,
} as const;
const request = { id: 'tx-1', claim, over: null, keepsOld: true };

function fill(directory: string, paths: readonly string[], text: string): void {
  for (const path of paths) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), text);
  }
}

function prepared(t: TestContext): StateContract {
  const root = mkdtempSync(join(tmpdir(), 'idunn-x-'));
  t.after(() => rmSync(root, { recursive: true }));
  fill(root, OLD, 'old');
  fill(join(root, INCOMING, 'new'), NEW, 'new');
  fill(join(root, INCOMING), ['id'], request.id);
  const stores = [
    { id: 'db', kind: 'sqlite', path: 'data/app.db' },
    { id: 'uploads', kind: 'files', path: 'uploads' },
    { id: 'inner', kind: 'sqlite', path: 'uploads/inner.db' },
  ] as const;
  return { stateId: 'app', schema: 'v1', accepts: ['v1'], root, stores, lease: 'file', fence: 'tree-empty' };
}

const contentOf = (directory: string): readonly string[] =>
  [...new Set([...OLD, ...NEW])]
    .filter((path) => existsSync(join(directory, path)))
    .map((path) => readFileSync(join(directory, path), 'utf8'));

/** Runs an exchange until it has made so many renames. False if it ended before. */
function diesAfter(state: StateContract, renames: number): boolean {
  let left = renames;
  try {
    return !exchange(state, request, () => assert.ok(--left > 0)).ok;
  } catch {
    return true;
  }
}

test('I6: after a death at any rename, old and new never lie side by side, and a repeat finishes', (t) => {
  let renames = 1;
  for (let state = prepared(t); diesAfter(state, renames); state = prepared(t)) {
    const found = contentOf(state.root);
    assert.ok(new Set(found).size <= 1, `mixed after ${renames} renames`);
    const isWhole = found.length === NEW.length && found[0] === 'new';
    assert.ok(isWhole || !inspectState(state).ok, `a lease can be read after ${renames} renames`);
    assert.deepEqual(finishExchange(state, request), { ok: true, value: true });
    assert.deepEqual(
      contentOf(state.root),
      NEW.map(() => 'new'),
    );
    assert.deepEqual(
      contentOf(replacedIn(state, request.id)),
      OLD.map(() => 'old'),
    );
    assert.ok(inspectState(state).ok);
    renames += 1;
  }
  assert.ok(renames > 10, `${renames} renames`);
});

test('an exchange whose records are lost is finished by the next restore, which keeps what it replaced', (t) => {
  const state = prepared(t);
  assert.ok(diesAfter(state, 3));
  assert.deepEqual(finishExchange(state, { id: 'tx-2', keepsOld: false }), { ok: true, value: false });
  assert.equal(contentOf(replacedIn(state, request.id)).length, OLD.length);
});

test('I1: nothing moves in a state that another fleet has claimed meanwhile', (t) => {
  const state = prepared(t);
  fill(state.root, ['.idunn-claim.json'], JSON.stringify({ ...claim, fleet: 'other', stores: [] }));
  const before = readdirSync(state.root, { recursive: true });
  const answer = exchange(state, request);
  assert.deepEqual(
    [answer.ok || answer.refusal.code, readdirSync(state.root, { recursive: true })],
    ['foreign-claim', before],
  );
});
