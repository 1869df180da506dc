import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFolders, EDITED_LIMIT, hardLinkQuestions, rulesOf, seenSchema, withEdited } from './choose.ts';

const UPLOADS = '/volumes/uploads';
const seen = seenSchema.parse({ large: [UPLOADS], sizes: { [UPLOADS]: { files: 3, bytes: 9 } } });
const files = (count: number, folder = UPLOADS) => Array.from({ length: count }, (_, at) => `${folder}/${at}`);
const heldAs = (...given: Parameters<typeof describeFolders>) => describeFolders(...given).map((one) => one.heldAs);

test('a large folder is linked unless the binding forbids it', () => {
  assert.deepEqual(rulesOf(undefined, seen).linked, [UPLOADS]);
  assert.deepEqual(heldAs({ large: true }, { ...seen, hardLinked: [], isClone: true }), ['clone']);
  assert.deepEqual(heldAs({ large: true }, { ...seen, hardLinked: [] }), ['copy']);
  assert.deepEqual(heldAs({ large: false }, seen), ['copy']);
  assert.deepEqual(heldAs({ large: true, folders: { 'uploads/': 'copy' } }, seen), ['copy']);
});

test('an earlier release’s hard links count as unasked, until a copy has fitted', () => {
  assert.deepEqual([seen.hardLinked, seen.unasked], [[UPLOADS], [UPLOADS]]);
  assert.deepEqual(seenSchema.parse({ ...seen, hardLinked: [] }).unasked, []);
});

test('only the operator’s own word for a folder is a consent to its hard links', () => {
  const asked = (settings: Parameters<typeof hardLinkQuestions>[0]) =>
    hardLinkQuestions(settings, seen, seen.hardLinked).map(({ consent }) => consent);
  assert.deepEqual([asked({ large: true }), asked({ folders: { uploads: 'link' } })], [['hard-links:uploads'], []]);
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
