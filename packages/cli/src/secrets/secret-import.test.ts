import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

const SET = 'POST /v1/targets/shop/secrets';
const STORED = {
  target: 'shop',
  name: 'KEY',
  source: 'stored',
  bound: true,
  version: 1,
  changedAt: null,
  changedBy: null,
};

/** Imports into a target that has the secret KEY. The daemon answers that it created `created`. */
async function imported(t: TestContext, text: string, words: string[] = [], created: string[] = []) {
  const changes = created.map((name) => ({ name, change: 'created', version: 1, bound: false, inUse: false }));
  const { environment, asked, out, err } = await stage(t, {
    'GET /v1/secrets?target=shop': { schema: 'idunn.secrets/v1', secrets: [STORED] },
    [SET]: { schema: 'idunn.secret-changes/v1', target: 'shop', changes },
  });
  const secretInput = (): Promise<Buffer> => Promise.resolve(Buffer.from(text));
  const code = await run(environment(['secret', 'import', 'shop', ...words], { secretInput }));
  const body = asked.find(({ what }) => what === SET)?.body as
    | { secrets: { name: string; value: string }[] }
    | undefined;
  const sent = Object.fromEntries((body?.secrets ?? []).map(({ name, value }) => [name, atob(value)]));
  return { code, sent, out: out.join(''), err: err.join('') };
}

test('an empty value replaces a stored one only with --allow-empty, and is named', async (t) => {
  const kept = await imported(t, 'KEY=""\nNEW=\n');
  assert.deepEqual([kept.code, kept.sent], [0, { NEW: '' }]);
  assert.match(kept.err, /Line 1: KEY is empty, so the stored value stays.*\nLine 2: NEW is empty/);
  const alone = await imported(t, 'KEY=\n', ['--json']);
  assert.deepEqual([alone.code, JSON.parse(alone.out).changes], [0, []]);
  assert.doesNotMatch(kept.err, /--format docker/, 'that would store two quotes');
  assert.deepEqual((await imported(t, 'KEY=\n', ['--allow-empty'])).sent, { KEY: '' });
});

test('what Vercel withholds is not stored', async (t) => {
  const { sent, err } = await imported(t, '# Created by Vercel CLI\nA=""\nB="[SENSITIVE]"\nC="{"a":"$b"}"\n');
  assert.deepEqual(sent, { C: '{"a":"$b"}' });
  assert.match(err, /Line 2: A is empty.*\nLine 3: B is a placeholder/);
});

test('a variable keeps its name, also one that begins with an underscore', async (t) => {
  const names = ['mail__Pass', 'env._APP_KEY', 'log.level'];
  const { sent, out, err } = await imported(t, 'mail__Pass=a\n_APP_KEY=b\nlog.level=c\n', [], names);
  assert.deepEqual(Object.keys(sent), names);
  assert.match(out, / mail__Pass = \{ secret = "mail__Pass" \}\n {2}_APP_KEY = \{ secret = "env._APP_KEY" \}/);
  assert.equal(err, 'Line 3: log.level needs another name as a variable: letters, digits and underscores.\n');
});

test('F30: a line that the tools read differently is refused or named, and never shown', async (t) => {
  const refused = await imported(t, 'A=1\nB=$(cat hunter2)\n');
  assert.deepEqual([refused.code, refused.sent], [3, {}]);
  assert.match(refused.err, /line 2: .*a reference or a command.*--format/s);
  const doubted = await imported(t, 'B="hunter2\\!"\n');
  assert.deepEqual([doubted.code, doubted.sent], [0, { B: 'hunter2\\!' }]);
  assert.match(doubted.err, /Line 1: B .*Dokku drops the backslash.*--format/);
  assert.deepEqual((await imported(t, 'B="hunter2\\!"\n', ['--format', 'dokku'])).sent, { B: 'hunter2!' });
  const named = await imported(t, 'A=hunter2\nA=1\nB=hunter2#x\nC=op://hunter2/x\n');
  assert.match(named.err, /Line 1: A is set again in line 2.*\nLine 4: C looks like a reference/);
  assert.match(named.err, /--format dotenv or kamal: that gives another value for line 3/);
  assert.doesNotMatch(refused.err + doubted.err + named.err + named.out, /hunter2/);
});
