import assert from 'node:assert/strict';
import { test } from 'node:test';
import { likelyCause } from '@idunn/client/steps';

const causeOf = (code: string, line: string): string =>
  likelyCause({ code, reason: '', remedy: '', detail: { exit: { code: 1, signal: null }, log: ['a', line] } }) ?? '';

test('output that shows a cause outside the source is explained', () => {
  for (const [code, line, cause] of [
    ['candidate-exited', "PermissionError: [Errno 13] Permission denied: 'logs'", /open logs,.*scratch/],
    ['rehearsal-failed', "Error: EROFS: read-only file system, mkdir './out'", /open out,[^]*mount = "out"/],
    ['candidate-exited', `open /r/${'a'.repeat(64)}/app/data/a.db: read-only file system`, /mount = "data"/],
    ['candidate-exited', "OSError: [Errno 30] Read-only file system: 'media/photo'", /mount = "media"/],
    ['candidate-exited', 'Errno::EACCES: Permission denied @ dir_s_mkdir - tmp/pids', /"tmp\/pids" to scratch/],
    ['candidate-exited', 'java.io.FileNotFoundException: app.log (Permission denied)', /directory of its own/],
    ['rehearsal-failed', 'SQLITE_CANTOPEN: unable to open database file', /mount/],
    ['rehearsal-failed', 'Procfile: 1: convert: not found', /^convert is not on/],
    ['step-failed', 'failed, reason: getaddrinfo EAI_AGAIN example.org', /reach example\.org\./],
    ['step-failed', "Package 'a' requires a different Python: 3.11.2", /init --overwrite/],
  ] as const)
    assert.match(causeOf(code, line), cause);
  assert.equal(causeOf('candidate-exited', 'TypeError: a is not a function'), '');
  assert.equal(causeOf('step-failed', "Permission denied: 'logs'"), '');
});

test('a build that failed on the version of its language names the line for [tools]', () => {
  const pip = 'ERROR: Ignored: 6.0 Requires-Python >=3.12; 7.0 Requires-Python >=3.14\nNo matching distribution found';
  for (const [output, line] of [
    [`${pip} for Django==6.0`, 'python = "3.12"'],
    ['npm error notsup Required: {"node":">=22.1"}', 'node = "22"'],
    ['go: go.mod requires go >= 1.25.1 (running go 1.22)', 'go = "1.25"'],
    ['error: release version 21 not supported', 'java = "21"'],
  ] as const)
    assert.ok(causeOf('step-failed', output).includes(line), output);
  assert.equal(causeOf('step-failed', `${pip} for Django==0.0`), '');
});
