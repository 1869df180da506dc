import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { run } from '../run.ts';
import { refuseWith, stage } from '../testing/stage.ts';

const DIGEST = `sha256:${'b'.repeat(64)}`;

const answer = (...checks: readonly { check: string; verdict: string; detail: string }[]) => ({
  schema: 'idunn.verify/v1',
  target: 'ghostlight',
  incarnation: `ghostlight@${DIGEST}`,
  release: DIGEST,
  revision: 'd'.repeat(40),
  verdict: ['differs', 'unknown', 'ok'].find((word) => checks.some(({ verdict }) => verdict === word)),
  checks,
});

const build = { check: 'build', verdict: 'ok', detail: 'recomputed' };
const process = { check: 'process', verdict: 'unknown', detail: 'hidepid' };
const artifact = { check: 'artifact server', verdict: 'differs', detail: 'changed since the build: server/main.js' };
const ROUTE = 'GET /v1/verify/ghostlight?source=false';

test('I10: only all checks ok are exit code 0; what could not be looked at is not ok', async (t) => {
  const cases = [
    { checks: [build], code: 0, says: /build +recomputed[^]* ok: ghostlight at dddddddddddd [^]*is what was deployed/ },
    {
      checks: [build, process],
      code: 1,
      says: /not checkable +process +hidepid[^]*could not run, which counts as a failure/,
    },
    {
      checks: [artifact, process],
      code: 1,
      says: /differs +artifact server +changed since the build[^]*is not what was deployed/,
    },
  ];
  for (const { checks, code, says } of cases) {
    const { environment, out } = await stage(t, { [ROUTE]: answer(...checks) });
    assert.equal(await run(environment(['verify', 'ghostlight'])), code);
    assert.match(out.join(''), says);
  }
});

test('verify asks for the source only when it is told to, and shows a refusal as one', async (t) => {
  const refusal = { code: 'nothing-admitted', reason: 'nothing of it is admitted', remedy: 'Run idunn up.' };
  const { environment, asked, err } = await stage(t, { 'GET /v1/verify/ghostlight?source=true': refuseWith(refusal) });
  assert.equal(await run(environment(['verify', 'ghostlight', '--source'])), 3);
  assert.deepEqual(
    asked.map(({ what }) => what),
    ['GET /v1/verify/ghostlight?source=true'],
  );
  assert.match(err.join(''), /nothing-admitted[^]*idunn up/);
});

test('F6: verify --help and wrong words ask nothing', async (t) => {
  const { environment, asked } = await stage(t, {});
  assert.equal(await run(environment(['verify', '--help'])), 0);
  assert.equal(await run(environment(['verify', '../x'])), 2);
  assert.equal(await run(environment(['verify'])), 2);
  assert.equal(asked.length, 0);
});

test('a terminal gets a line for each topic, and no passed check hides another that did not pass', async (t) => {
  const passed = ['incarnation', 'release directory', 'process', 'replica 2: argv', 'three truths', 'prebuilt app'];
  const checks = [...passed.map((check) => ({ ...build, check })), build, artifact];
  const { environment, out } = await stage(t, {
    [ROUTE]: answer(...checks, { ...process, check: 'replica 2: process' }),
  });
  const shown = async (...flags: string[]): Promise<string> => {
    const piped = environment(['verify', 'ghostlight', ...flags]);
    assert.equal(await run({ ...piped, out: { ...piped.out, terminal: true } }), 1);
    return stripVTControlCharacters(out.splice(0).join('')).replaceAll(/^\S+ (?=ok|differs|not)/gm, '');
  };
  assert.deepEqual((await shown()).replaceAll(/ {2,}/g, '|').split('\n').slice(0, 8), [
    'ok|release|the records of its build and settings agree',
    'differs|files|artifact server: changed since the build: server/main.js',
    'ok|process|it runs this release',
    'not checkable|replica 2: process|hidepid',
    'ok|health|it has passed its health check',
    'ok|prebuilt app|recomputed',
    '',
    'differs: ghostlight at dddddddddddd is not what was deployed, in 1 check.',
  ]);
  assert.match(await shown('--verbose'), /incarnation[^]*three truths/);
});
