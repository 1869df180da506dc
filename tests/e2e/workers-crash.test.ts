import assert from 'node:assert/strict';
import { readlinkSync, realpathSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { notesServer } from './lib/notes.ts';
import { IS_ROOT } from './lib/users.ts';

const WAITS = 'setInterval(() => {}, 60_000);';
const DIES_AFTER_LOADING = "while (performance.now() < 2_000); console.error('no such module'); process.exit(1);";
const DIES_WITH_NETWORK = `import { readlinkSync } from 'node:fs';
const hasNetwork = readlinkSync('/proc/self/ns/net') === '${readlinkSync('/proc/self/ns/net')}';
if (hasNetwork) setTimeout(() => { throw new Error('token refused'); }, 3_000);
${WAITS}`;

test('a worker of a recipe that exits is stopped on the copy, or taken back', { skip: needsGroups }, async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  const root = join(fleet.work, 'bot');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'bot',
    ...(IS_ROOT && { user: 'irc' }),
    files: { 'server.mjs': notesServer('first'), 'mailer.mjs': WAITS },
    service: 'path = "server.mjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    port: Number(new URL(fleet.url).port) + 18,
    recipe: `[[state.store]]\nid = "seen"\nkind = "files"\npath = "seen"
[[process]]\nid = "mailer"\npath = "mailer.mjs"\ninterpreter = "node"\n`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    binding: `[state]\nroot = "${root}"\n[rehearsal]\ncompare = "stop"\n[watch]\nroll_back = true\n`,
  });
  await fleet.up('bot');

  await fleet.commit({ 'bot/mailer.mjs': DIES_AFTER_LOADING });
  const stopped = await fleet.idunn('up', 'bot');
  assert.notEqual(stopped.code, 0, stopped.err + stopped.out);
  assert.match(stopped.err + stopped.out, /On a copy, mailer exited with code 1 after \d s.*no such module/s);

  await fleet.commit({ 'bot/mailer.mjs': DIES_WITH_NETWORK });
  const watched = await fleet.idunn('up', 'bot', '--watch');
  assert.equal(watched.code, 6, watched.err + watched.out);
  assert.match(watched.out, /its process mailer keeps crashing.*token refused.*Idunn rolled back/s);
});
