import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Preview, PreviewList } from '@idunn/client';
import { changedRowsLines } from '@idunn/kernel';
import type { Style } from '../render/style.ts';
import { renderPreviews } from './render.ts';

function previewOf(branch: string, rows: number): Preview {
  const changedRows = [{ what: 'mail', rows }];
  const notes = [...changedRowsLines(changedRows), 'TOKEN has a random value.'];
  const facts = { url: 'https://x.test', state: 'removing', commit: 'abc', liveCommit: null, pull: null };
  return { ...facts, branch, notes, data: { changedRows } } as unknown as Preview;
}

test('a list shows the counts of each scrub under its preview, and the other notes once', () => {
  const previews = [previewOf('red', 2), previewOf('blue', 0)];
  const list = { previews, login: null, warnings: [] } as unknown as PreviewList;
  const lines = renderPreviews(list, { bold: (text: string) => text } as Style);
  assert.match(
    lines.join('\n'),
    /^red .*\n {2}.*changed 2 rows\.\nblue .*\n {2}warning: .*changed no row.*\nTOKEN has a random value\.$/,
  );
});
