import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFolders, EDITED_LIMIT, rulesOf, seenSchema, withEdited } from './choose.ts';

const UPLOADS = '/volumes/uploads';
const seen = seenSchema.parse({ large: [UPLOADS], sizes: { [UPLOADS]: { files: 3, bytes: 9 } } });
const files = (count: number, folder = UPLOADS) => Array.from({ length: count }, (_, at) => `${folder}/${at}`);
const heldAs = (...given: Parameters<typeof describeFolders>) => describeFolders(...given).map((one) => one.heldAs);

test('a large folder is linked unless the binding forbids it', () => {
  assert.deepEqual(rulesOf(undefined, seen).linked, [UPLOADS]);
  assert.deepEqual(heldAs({ large: true }, { ...seen, isClone: true }), ['clone']);
  assert.deepEqual(heldAs({ large: false }, seen), ['copy']);
  assert.deepEqual(heldAs({ large: true, folders: { 'uploads/': 'copy' } }, seen), ['copy']);
});

test('a few files that are edited in place are copied, and many take their folder along', () => {
  const few = withEdited(undefined, seen, files(EDITED_LIMIT));
  assert.deepEqual(rulesOf(undefined, few), { linked: [UPLOADS], copied: files(EDITED_LIMIT) });
  const many = withEdited(undefined, few, files(500));
  assert.deepEqual([heldAs(undefined, many), many.edited.length], [['copy'], EDITED_LIMIT + 1]);
  assert.deepEqual(heldAs({ folders: { uploads: 'link' } }, many), ['hard-link']);
  assert.deepEqual(rulesOf({ folders: { uploads: 'link' } }, many).copied, []);
});

test('edits in a subfolder that the binding copies do not count against the folder', () => {
  const settings = { folders: { 'uploads/cache': 'copy' } } as const;
  const many = withEdited(undefined, seen, files(500, `${UPLOADS}/cache`));
  assert.deepEqual(heldAs(settings, many), ['hard-link']);
  const edited = withEdited(settings, many, files(500));
  assert.deepEqual(heldAs(settings, edited), ['copy']);
});

test('the binding names folders as the compose file does', () => {
  const { linked } = rulesOf({ folders: { './médias': 'link' } }, seenSchema.parse({}));
  assert.deepEqual(linked, [Buffer.from('/files/médias').toString('latin1')]);
});
