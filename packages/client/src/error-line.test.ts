import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RefusalAnswer } from '@idunn/schemas';
import { errorLineOf } from './error-line.ts';

const lineOf = (detail: unknown, reason = 'It failed.') =>
  errorLineOf({ code: 'step-failed', reason, remedy: '', detail } as RefusalAnswer);

test('the program’s own error is found among its output', () => {
  const node = ['app.js:4', '    throw err;', 'Error: Cannot find module', '    at onError (a.js)', '', 'Node.js v26'];
  assert.equal(lineOf({ log: [...node, 'npm error code 1'] }), 'Error: Cannot find module');
  assert.equal(
    lineOf({ firstLines: ['panic: nil map'], lastLines: ['main.main()', 'exit status 2'] }),
    'panic: nil map',
  );
  assert.equal(lineOf({ lastLines: ['starting', 'no module called stripe'] }), 'no module called stripe');
  assert.equal(lineOf(undefined, 'It ended; its last lines:\n  | no such table'), 'no such table');
  assert.equal(lineOf({ log: '/var/log/build.log', pages: ['GET /error'] }), undefined);
});

test('a rollout that cannot begin is not blamed on the program', () => {
  const detail = { log: ['GET / 200'] };
  assert.equal(errorLineOf({ code: 'rollout-cannot-overlap', reason: 'It has stages.', detail }), undefined);
});
