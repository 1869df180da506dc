import assert from 'node:assert/strict';
import { test } from 'node:test';
import { artifactWords } from './artifact-option.ts';

const HEX = 'ab'.repeat(32);

test('--artifact names a path, a URL with its digest, or an upload by its digest', () => {
  const sha256 = `sha256:${HEX}`;
  assert.deepEqual(artifactWords('app=my dist/a=b.tgz'), [{ id: 'app', path: 'my dist/a=b.tgz' }]);
  assert.deepEqual(artifactWords(`app=${sha256}`), [{ id: 'app', sha256, url: null }]);
  const url = 'https://localhost/a.tgz?v=1';
  assert.deepEqual(artifactWords(`app=${url}#sha256=${HEX.toUpperCase()}`), [{ id: 'app', sha256, url }]);
  for (const word of ['dist', 'app=', `app=${url}`, `app=${url}#sha256=`, `app=https://a:b@localhost/#sha256=${HEX}`]) {
    assert.throws(() => artifactWords(word), /^CommanderError|Give/, word);
  }
  assert.throws(() => artifactWords('app=b', artifactWords('app=a')), /given twice/);
});
