import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeFleetGroups } from '@idunn/drivers';
import { randomIds as ids, systemClock, systemTimers as timers } from '@idunn/kernel';
import { createHub, listenForAgents, makeJoinCode } from '@idunn/machine';
import { MemoryRegistry, TEST_WELCOME, testKey } from '@idunn/machine/testing';
import { IDUNN } from './lib/fleet.ts';

import { until } from './lib/until.ts';

/** The folder must also run on the oldest Node that it names: point this at one. */
const AGENT_NODE = process.env['IDUNN_AGENT_NODE'] ?? process.execPath;

test('the copied folder joins, makes way for a newer agent, and ends when its machine is removed', async (t) => {
  const work = await mkdtemp('/tmp/ie2e-');
  const [folder, fleet, clock, book] = [
    join(work, 'the ägent'),
    work.slice(5).toLowerCase(),
    systemClock(),
    new MemoryRegistry(),
  ];
  const start = (node: string, ...words: string[]) => {
    const child = spawn(node, words);
    const seen = { text: '' };
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text) => (seen.text += text));
    t.after(() => void child.kill('SIGKILL'));
    return { seen, ended: once(child, 'close').then(([status]) => `${status} ${seen.text}`) };
  };
  const write = () => start(process.execPath, IDUNN, 'machine', 'agent', folder).ended;
  const agent = (...words: string[]) => start(AGENT_NODE, folder, ...words);
  const attached = async () => {
    const started = agent('run');
    await until(
      () => started.seen.text,
      (text) => text.includes('Attached'),
    );
    return started;
  };
  const means = { fleet, machine: 'home', key: testKey('hub'), clock, timers, ids, book };
  const hub = createHub({ ...means, welcome: () => TEST_WELCOME, log: () => undefined });
  const listener = await listenForAgents({ host: '127.0.0.1', port: 0 }, hub.accept);
  assert.ok(listener.ok);
  t.after(async () => {
    hub.close();
    await listener.value.close();
    removeFleetGroups(`${fleet}.raven`, null);
    await rm(work, { recursive: true });
  });

  assert.match(await write(), /^0 Wrote the agent/);
  const file = join(folder, 'agent.toml');
  assert.match(await agent('run').ended, /^3 [^]*agent.example.toml/);
  const granted = (await readFile(join(folder, 'agent.example.toml'), 'utf8')).replace(
    /^# directory = .*/m,
    `directory = "${work}/d"`,
  );
  await writeFile(file, granted);
  const { code, invitation } = makeJoinCode(ids, clock);
  book.set('raven', { invitation });
  const url = `ws://127.0.0.1:${listener.value.port}`;
  assert.match(await agent('join', url, '--code', code).ended, /^0 Joined the fleet \S+ as raven[^]* install /);

  const first = await attached();
  assert.match(await write(), /^0 [^]*Copy it over/);
  assert.equal(await readFile(file, 'utf8'), granted);
  const second = await attached();
  assert.match(await first.ended, /^78 [^]*taken this one’s place/);

  book.set('raven', { removed: { destroyed: false } });
  hub.changed('raven');
  assert.match(await second.ended, /^78 [^]*agent-removed: [^]*what to do/);
});
