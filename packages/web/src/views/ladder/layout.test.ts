import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RungAnswer } from '@idunn/client';
import { layOut } from './layout.ts';

test('the highest rank is on top, and edges that pass one row have different lanes', () => {
  const nodes = Object.entries({ a: 0, b: 0, qa: 1, live: 2 }).map(([name, rank]) => ({ name, rank }) as RungAnswer);
  const edges = ['a live', 'a qa', 'b qa', 'qa live'].map((edge) => {
    const [from = '', to = ''] = edge.split(' ');
    return { from, to };
  });
  const { rungs, rails } = layOut({ nodes, edges });
  assert.deepEqual(
    rails.map(({ top, bottom, lane }) => `${rungs[bottom]?.name} ${rungs[top]?.name} ${lane}`),
    ['a qa 1', 'qa live 1', 'a live 2', 'b qa 3'],
  );
  assert.equal(rungs.map(({ name }) => name).join(), 'live,qa,a,b');
});
