import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf, type SourceFile } from './lib/repository.ts';

/** The packages of the daemon and the agent, which outlive their cancelled jobs. */
const LONG_LIVED =
  /^packages\/(?:agent|authority|daemon|drivers|stores|system|host|kernel|machine|region|release|config|replication)\//;
/** These pipe sockets or the output of a program, and close both ends themselves. */
const MAY_PIPE = /\/(?:egress|database-relay|sites\/server)\/|\/(?:port-relay|tls-proxy|terminal|git\/process)\.ts$/;
/** Its file is deleted before it is read, so it must stay open. The caller destroys the stream. */
const MAY_HOLD = 'packages/host/src/backups/scrubbed.ts';

/** What to do instead, and how to find the fault. */
const RULES: Readonly<Record<string, (file: SourceFile) => boolean>> = {
  'use fileChunks, or read the stream at once': ({ path, code }) =>
    path !== MAY_HOLD && /(?<!\bof |yield\* |\bpipeline\(\s*)\bcreateReadStream\(/.test(code),
  'use pipeline, which closes the source when the destination fails': ({ path, code }) =>
    !MAY_PIPE.test(path) && /\.pipe\((?!\s*z\b)/.test(code),
  'use tarOf or tarEntries': ({ path, imports }) =>
    path !== 'packages/release/src/adapters/tar.ts' &&
    imports.some(({ specifier, clause }) => specifier === 'tar-stream' && !clause.startsWith('type ')),
};

const faultsOf = ({ files }: Repository): readonly string[] =>
  [...files.values()]
    .filter(({ path, role }) => role === 'product' && LONG_LIVED.test(path))
    .flatMap((file) =>
      Object.entries(RULES).flatMap(([rule, breaks]) => (breaks(file) ? `${file.path}: ${rule}` : [])),
    );

test('the daemon and the agent make no stream that a cancelled job would leave open', () => {
  assert.deepEqual(faultsOf(readRepository()), []);
});

test('each such stream is seen, and one that is read at once is not', () => {
  const count = (text: string): number => faultsOf(repositoryOf(new Map([['packages/host/src/a.ts', text]]))).length;
  for (const text of ['send(createReadStream(a));', 'a.pipe(b);', "import { pack } from 'tar-stream';"]) {
    assert.equal(count(text), 1, text);
  }
  assert.equal(count('for await (const a of createReadStream(b)) await pipeline(createReadStream(a), c);'), 0);
});
