import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Printed, readLadder } from './ladder.ts';

const TOPOLOGY = { apiVersion: 'idunn.topology/v1', meta: {}, nodes: [], edges: [], notes: [] };
const printed = (value: unknown): Printed => ({ out: JSON.stringify(value), err: '' });

async function read(...answers: Printed[]) {
  const asked: string[] = [];
  const answer = await readLadder({ file: '/l.yaml', places: '/p.yaml' }, { wallMs: () => 0 }, async (words) => {
    asked.push(words.join(' '));
    return answers.shift() ?? assert.fail('the command is run once too often');
  });
  return { answer, asked };
}

test('a look that takes too long still gives the rungs, and says that none was observed', async () => {
  const { answer, asked } = await read('late', printed(TOPOLOGY));
  const words = 'ladder graph --json --trusted-only --ladder /l.yaml --places /p.yaml';
  assert.deepEqual(asked, [`${words} --observe`, words]);
  assert.match(answer.ok ? answer.value.topology.notes.join() : '', /^No rung was observed: .* 20 s\.$/);
});

test('the refusal of the command is passed on, and anything else is no ladder', async () => {
  const refusal = { code: 'guard-demotion', reason: 'Lowered.', remedy: 'Raise it.', detail: ['prod'] };
  const { answer } = await read(printed({ schema: 'idunn.refusal/v1', refusal }));
  assert.deepEqual(answer, { ok: false, refusal });
  for (const answers of [[{ out: '', err: 'crashed' }], [printed({ nodes: [] })], ['late', 'late']] as Printed[][]) {
    const other = (await read(...answers)).answer;
    assert.equal(other.ok || other.refusal.code, 'ladder-not-read');
  }
});
