import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { run } from '../run.ts';
import { type CannedHandler, RECEIPT, stage } from '../testing/stage.ts';

/** Gives these answers in turn, and then the last for ever. A text is the code of a refusal. */
function inTurn(answers: readonly (string | object)[]): CannedHandler {
  let next = 0;
  return (_request, response) => {
    const answer = answers[Math.min(next++, answers.length - 1)];
    if (typeof answer !== 'string') return void response.end(JSON.stringify(answer));
    const refusal = { code: answer, reason: 'Nothing was changed.', remedy: 'Wait.' };
    response.writeHead(422).end(JSON.stringify({ schema: 'idunn.refusal/v1', refusal }));
  };
}

const saved = (ref: string | null, generation: number) => ({
  schema: 'idunn.variable-changes/v1',
  target: 'ghostlight',
  file: 'ghostlight.toml',
  changes: [{ name: 'A', change: 'created', before: null, after: { kind: 'text', value: '1' } }],
  ref,
  expect: { generation, stateVersion: generation },
});

async function set(t: TestContext, saves: readonly (string | object)[], commands: readonly (string | object)[]) {
  const { environment, asked, err } = await stage(t, {
    'POST /v1/targets/ghostlight/variables': inTurn(saves),
    'POST /v1/commands': inTurn(commands),
  });
  const code = await run(environment(['env', 'set', 'ghostlight', 'A=1', '--detach']));
  const bodies = asked.filter(({ what }) => what === 'POST /v1/commands').map(({ body }) => body);
  const ups = (bodies as { ref: string; expect?: { generation: number } }[]).map(
    ({ ref, expect }) => `${ref} at ${expect?.generation}`,
  );
  return { code, ups, said: err.join('') };
}

test('env deploys the commit that another command has brought since the change was saved', async (t) => {
  const { code, ups } = await set(t, [saved('old', 1), saved('new', 2)], ['state-changed', RECEIPT]);
  assert.deepEqual([code, ups], [4, ['old at 1', 'new at 2']]);
});

test('env deploys nothing behind a command that is at work, or after a down, and says what is saved', async (t) => {
  for (const second of ['deployment-under-way', saved(null, 2)]) {
    const { code, ups, said } = await set(t, [saved('old', 1), second], ['state-changed']);
    assert.deepEqual([code, ups], [3, ['old at 1']]);
    assert.match(said, /saved, but not deployed/);
    assert.doesNotMatch(said, /Nothing was changed/);
  }
});

test('env says that an undeployed change does not move with a service of a region', async (t) => {
  const answer = { ...saved('old', 1), editedOn: 'web1' };
  const { environment, out } = await stage(t, { 'POST /v1/targets/ghostlight/variables': inTurn([answer]) });
  await run(environment(['env', 'set', 'ghostlight', 'A=1', '--no-restart']));
  assert.match(out.join(''), /Saved, and not deployed.*only web1 has this change/s);
  assert.match((await set(t, [answer], ['state-changed'])).said, /only web1 has this change/);
});

test('env gives up in a fleet whose state keeps changing', async (t) => {
  const { code, said } = await set(t, [saved('old', 1)], ['state-changed']);
  assert.equal(code, 3);
  assert.match(said, /saved, but not deployed/);
});

test('env says that a value which looks like a placeholder stays text', async (t) => {
  const said = async (value: string) => {
    const changes = [{ name: 'A', change: 'created', before: null, after: { kind: 'text', value } }];
    const routes = { 'POST /v1/targets/ghostlight/variables': inTurn([{ ...saved(null, 1), changes }]) };
    const { environment, out } = await stage(t, routes);
    await run(environment(['env', 'set', 'ghostlight', `A=${value}`]));
    return out.join('');
  };
  assert.match(await said('{state-path:db}/a'), /plain text.*A = "\{state-path:db\}\/a" in ghostlight\.toml/);
  assert.doesNotMatch(await said('{"state":1}'), /plain text/);
});
