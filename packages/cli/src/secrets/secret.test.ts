import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

const SET = 'POST /v1/targets/shop/secrets';
const change = { name: 'api-key', change: 'created', version: 1, bound: false, inUse: false };
const ANSWERS = {
  'GET /v1/secrets?target=shop': { schema: 'idunn.secrets/v1', secrets: [] },
  [SET]: { schema: 'idunn.secret-changes/v1', target: 'shop', changes: [change] },
};

test('set drops the line end of one line only, and refuses what is empty or too large', async (t) => {
  const { environment, asked, out } = await stage(t, ANSWERS);
  const sent = async (input: string, ...words: string[]): Promise<string | number> => {
    const secretInput = (): Promise<Buffer> => Promise.resolve(Buffer.from(input, 'latin1'));
    const code = await run(environment(['secret', 'set', 'shop', 'api-key', ...words], { secretInput }));
    const body = asked.splice(0).find(({ what }) => what === SET)?.body as { secrets: [{ value: string }] } | undefined;
    return body === undefined ? code : Buffer.from(body.secrets[0].value, 'base64').toString('latin1');
  };
  assert.equal(await sent('\xef\xbb\xbf two words \r\n'), ' two words ');
  for (const exact of ['one\ntwo\n', '\xff\x01\n']) assert.equal(await sent(exact), exact);
  assert.equal(await sent('one\n', '--raw'), 'one\n');
  assert.match(String(await sent('', '--generate')), /^[0-9a-f]{64}$/);
  assert.equal(await sent(`${'x'.repeat(65_536)}\n`), 'x'.repeat(65_536));
  for (const refused of ['', '\n', 'x'.repeat(65_537)]) assert.equal(await sent(refused), 3);
  assert.match(out.join(''), /API_KEY = \{ secret = "api-key" \}/);
});

test('F30: a value among the arguments is a usage error, and is not repeated', async (t) => {
  const { environment, asked, out, err } = await stage(t, ANSWERS);
  for (const verb of ['set', 'rotate']) {
    for (const words of [['KEY', 'hunter2'], ['KEY=hunter2'], ['hunter2!']]) {
      assert.equal(await run(environment(['secret', verb, 'shop', ...words])), 2);
    }
  }
  assert.deepEqual(asked, []);
  assert.match(err.join(''), /give it on standard input/);
  assert.doesNotMatch([...out, ...err].join(''), /hunter2/);
});
