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
const HAS_NETWORK = 'grep -q "^eth0.00000000" /proc/net/route';

test('a bot that exits is stopped on the copy, or taken back if only the network shows it', { skip }, async (t) => {
  const fleet = await composeFleet(t);
  await fleet.daemon();
  const project = await addProject(fleet, 'bot', bot(WORKS));
  const good = await project.commit({});
  await project.firstUp();

  await project.commit(bot('sleep 4; echo no such module; exit 1'));
  const stopped = await project.idunn('up', 'bot');
  assert.notEqual(stopped.code, 0, stopped.err + stopped.out);
  assert.match(stopped.err + stopped.out, /On a copy, bot exited with code 1 after \d s.*no such module/s);

  await project.commit(bot(`touch /seen/two; ${HAS_NETWORK} || exec sleep 1d; sleep 4; echo token refused; exit 1`));
  const watched = await project.idunn('up', 'bot', '--watch');
  assert.equal(watched.code, 6, watched.err + watched.out);
  const status = (await project.idunn('status', 'bot')).out;
  assert.match(status, new RegExp(`^bot .*${good.slice(0, 7)}`, 'm'));
  assert.match(status, /its container bot keeps crashing.*token refused.*Idunn rolled back/s);

  await project.must('down', 'bot');
  await project.commit(bot('sleep 4; echo no such file; exit 1'));
  const whileDown = await project.idunn('up', 'bot');
  assert.match(whileDown.err + whileDown.out, /On a copy, bot exited with code 1 .*bot stays down/s);
});
