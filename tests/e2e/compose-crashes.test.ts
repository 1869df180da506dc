import assert from 'node:assert/strict';
import { test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet } from './lib/compose-project.ts';

const skip = await enterComposeHost();

const bot = (script: string): { 'compose.yaml': string } => ({
  'compose.yaml': `services:
  bot:
    image: busybox
    init: true
    restart: unless-stopped
    command: [sh, -c, '${script}']
    volumes: ["seen:/seen"]
volumes: { seen: {} }
`,
});
const WORKS = 'touch /seen/one; exec sleep 1d';

test('a bot that exits is stopped on the copy, or taken back if only the network shows it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'bot', bot(WORKS));
  await project.firstUp();

  await project.commit(bot('sleep 4; echo no such module; exit 1'));
  const stopped = await project.idunn('up', 'bot');
  assert.notEqual(stopped.code, 0, stopped.err + stopped.out);
  assert.match(stopped.err + stopped.out, /On a copy, bot exited with code 1 after \d s.*no such module/s);
});
