import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IncidentEvent } from '@idunn/authority';
import { FakeTime } from '@idunn/kernel/testing';
import { type AppErrorDeps, appErrorOf, SEARCH_MS } from './app-error.ts';

type Reader = ReturnType<AppErrorDeps['logsOf']>;

const readerOf = (lines: Readonly<Record<string, readonly string[]>>): Reader => ({
  list: async () => Object.keys(lines).map((process) => ({ activation: 'act-1', process })),
  async *read(_service, { logs }) {
    for (const log of logs) for (const line of lines[log.process] ?? []) yield { ...log, line, fromMs: 0, toMs: 0 };
  },
});

async function errorOf(code: string, reader: Reader, timers = new FakeTime()): Promise<string | undefined> {
  const jobs = async () => [
    { job: 'report', recent: [{ outcome: 'failed' }] },
    { job: 'tidy', recent: [{ outcome: 'succeeded' }] },
  ];
  const deps = { engine: { jobs }, timers, logsOf: () => reader } as unknown as AppErrorDeps;
  const event = { target: 'shop', state: 'opened', code, at: '2026-11-30T09:12:00Z' } as IncidentEvent;
  return (await appErrorOf(deps, event)).error;
}

test('the error comes from the process that the incident is about', async () => {
  const reader = readerOf({
    mailer: ['panic: no queue'],
    main: ['\u001b[31mTypeError: no price', '    at onError (a.js:1)', '"GET /error HTTP/1.1" 404', 'listening'],
    report: ['cannot open report.csv'],
    tidy: ['error: skipped a file'],
  });
  assert.equal(await errorOf('many-errors', reader), 'TypeError: no price');
  assert.equal(await errorOf('process-down', reader), 'mailer | panic: no queue');
  assert.equal(await errorOf('job-failed', reader), 'report | cannot open report.csv');
  assert.equal(await errorOf('backup-failed', reader), undefined);
  assert.equal(await errorOf('unhealthy', readerOf({ main: ['listening'] })), undefined);
});

test('a harmless line or a failed request does not displace the error', async () => {
  const later = [
    '{"level":"info","error":null}',
    'INFO 12 done, 0 failed',
    'WARN SENTRY_DSN is not set',
    '"GET /cart HTTP/1.1" 500',
  ];
  const main = ['KeyError: price', 'cannot find a theme', ...later];
  assert.equal(await errorOf('many-errors', readerOf({ main })), 'KeyError: price');
  assert.equal(await errorOf('many-errors', readerOf({ main: later })), undefined);
});

test('a log that fails or hangs holds no notice back', async () => {
  assert.equal(
    await errorOf('unhealthy', { ...readerOf({}), list: () => Promise.reject(new Error('EIO')) }),
    undefined,
  );
  const timers = new FakeTime();
  const hanging = errorOf('unhealthy', { ...readerOf({}), list: () => new Promise(() => undefined) }, timers);
  timers.pass(SEARCH_MS);
  assert.equal(await hanging, undefined);
});
