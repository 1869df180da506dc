import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { subcode } from '@idunn/kernel/messages';
import { run } from '../run.ts';
import { type CannedAnswers, type CannedHandler, refuseWith, stage } from '../testing/stage.ts';

const AT = 'POST /v1/targets/ghostlight/backups';
const TAKEN_AT = '2026-11-26T03:00:00.000Z';

const withProgress =
  (result: object): CannedHandler =>
  (_request, response) => {
    const progress = { schema: 'idunn.copy-progress/v1', text: 'copying, 25 % of 4.0 GiB, about 3 min left' };
    response.end(`${JSON.stringify(progress)}\n${JSON.stringify(result)}\n`);
  };

const contents = (inPlace: object): CannedAnswers => ({
  [`${AT}/contents`]: withProgress({
    target: 'ghostlight',
    takenAt: TAKEN_AT,
    entry: { path: 'uploads', type: 'volume', isMissing: false },
    inPlace,
  }),
});

/** Runs a command at a terminal, where a person types `typed`. Without that, it runs in a script. */
async function command(t: TestContext, words: string, answers: CannedAnswers, typed?: string) {
  const { environment, asked } = await stage(t, answers);
  const shown: string[] = [];
  const err = { write: (text: string) => void shown.push(text), terminal: typed !== undefined, columns: 200 };
  const person = { err, ask: async () => typed ?? null, isUnattended: () => typed === undefined };
  await run(environment(words.split(' '), person));
  const posts = asked.filter(({ what }) => what.startsWith('POST'));
  return { shown: shown.join(''), last: posts.at(-1) };
}

const RESTORE = 'restore ghostlight --from /backups/a.tar.gz --path uploads';

test('a person sees the time left, and must agree before the service stops', async (t) => {
  const answers = contents({ kind: 'replace', hasDatabase: false });
  const declined = await command(t, RESTORE, answers, '');
  assert.match(declined.shown, /about 3 min left[^]*Idunn stops ghostlight briefly[^]*--missing/);
  assert.equal(declined.last?.what, `${AT}/contents`);
  const request = { what: 'POST /v1/commands', body: { kind: 'restore', file: '/backups/a.tar.gz', path: 'uploads' } };
  assert.partialDeepStrictEqual((await command(t, RESTORE, answers, 'y')).last, request);
  const script = await command(t, RESTORE, answers);
  assert.partialDeepStrictEqual(script.last, request);
  assert.doesNotMatch(script.shown, /min left/);
});

test('a repeated operation id follows its restore, whatever the path looks like now', async (t) => {
  const answers = contents({ kind: 'add' });
  assert.equal((await command(t, RESTORE, answers)).last?.what, `${AT}/copy`);
  assert.equal((await command(t, `${RESTORE} --operation-id op-7`, answers)).last?.what, 'POST /v1/commands');
});

test('a backup shows its progress at a terminal, and an older daemon takes it without', async (t) => {
  const failed = { schema: 'idunn.refusal/v1', refusal: { code: 'backup-failed', reason: 'It broke.', remedy: '' } };
  const taken = await command(t, 'backup ghostlight', { [`${AT}/take`]: withProgress(failed) }, '');
  assert.match(taken.shown, /about 3 min left[^]*It broke/);
  const unknown = refuseWith({ code: 'request-invalid', reason: '', remedy: '', detail: subcode('unknown-route') });
  assert.equal((await command(t, 'backup ghostlight', { [`${AT}/take`]: unknown }, '')).last?.what, 'POST /v1/backups');
});
