import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { git, repository, scratch, writeAll } from '../testing/repository.ts';
import { type Clone, openClone } from './clone.ts';

async function opened(directory: string, ref = 'HEAD'): Promise<Clone> {
  const clone = await openClone(directory, ref);
  assert.ok(clone.ok, JSON.stringify(clone));
  return clone.value;
}

const objectsOf = async (pack: AsyncIterable<Buffer>): Promise<number> => (await buffer(pack)).readUInt32BE(8);

test('changes count against the commit that is checked out, from any directory of the clone', async (t) => {
  const root = await scratch(t);
  const clone = await repository(join(root, 'my clone'), { 'a b': '1', 'sub/c': '1', '.gitignore': 'out\n' });
  git(clone, 'tag', '--annotate', '--message', 'The first', 'v1');
  git(clone, 'commit', '--quiet', '--allow-empty', '--message', 'The second');
  await writeAll(clone, { 'a b': '2', new: '', out: '' });
  const { commit, changed, untracked } = await opened(join(clone, 'sub'));
  assert.deepEqual([commit, changed, untracked], [git(clone, 'rev-parse', 'HEAD'), ['a b'], ['new']]);
  assert.deepEqual((await opened(clone, 'main')).changed, ['a b']);
  const tagged = await opened(clone, 'v1');
  assert.deepEqual([tagged.commit, tagged.changed], [git(clone, 'rev-parse', 'HEAD~'), []]);
  git(root, 'clone', '--quiet', '--bare', clone, 'bare.git');
  assert.equal((await opened(join(root, 'bare.git'))).commit, commit);
  for (const [directory, ref] of [
    [root, 'HEAD'],
    [join(root, 'absent'), 'HEAD'],
    [clone, '--all'],
    [clone, 'HEAD:sub'],
  ] as const) {
    assert.match(JSON.stringify(await openClone(directory, ref)), /push-repository-unusable/, `${directory} ${ref}`);
  }
});

test('a pack leaves out what the daemon has, whatever else it has; a failure of git is thrown', async (t) => {
  const directory = await repository(await scratch(t), { a: '1', b: '2' });
  const first = git(directory, 'rev-parse', 'HEAD');
  await writeAll(directory, { a: '3' });
  git(directory, 'commit', '--quiet', '--all', '--message', 'A change');
  const clone = await opened(directory);
  assert.equal(await objectsOf(clone.pack([])), 7);
  assert.equal(await objectsOf(clone.pack(['f'.repeat(40), first])), 3);
  assert.equal(await objectsOf(clone.pack([clone.commit])), 0);
  const blob = git(directory, 'rev-parse', 'HEAD:b');
  await rm(join(directory, '.git/objects', blob.slice(0, 2), blob.slice(2)));
  await assert.rejects(objectsOf(clone.pack([])), /git pack-objects failed/);
});
