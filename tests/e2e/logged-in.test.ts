import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addAttended } from './lib/attended.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { needsGroups } from './lib/groups.ts';
import { breakBehindLogin, hasMaskedLog, MEMBERS_APP, withOwnTemporary } from './lib/members.ts';
import { makeFleetWithAgent, NODE } from './lib/routed-agent.ts';

async function addClub(fleet: Fleet, root: string, route = ''): Promise<Parameters<typeof breakBehindLogin>[0]> {
  const port = Number(new URL(fleet.url).port) + 18;
  await mkdir(root, { recursive: true });
  await addAttended(fleet, {
    target: 'club',
    files: { 'server.mjs': MEMBERS_APP },
    service:
      'path = "server.mjs"\ninterpreter = "node"\nargs = ["{state-root}/sessions", "{endpoint-port}"]\n' +
      'protocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/health"\ninterval_ms = 200',
    recipe: '[[state.store]]\nid = "sessions"\nkind = "files"\npath = "sessions"\n',
    interpreter: { name: 'node', path: NODE },
    port,
    route,
    binding: `[state]\nroot = "${root}"\n\n[rehearsal]\nreplay = "stop"\ncompare = "stop"\nlogged_in = true\n`,
  });
  return {
    fleet,
    target: 'club',
    url: `http://127.0.0.1:${port}`,
    idunn: (...words) => fleet.idunn(...words),
    commit: (program) => fleet.commit({ 'club/server.mjs': program }),
    isCopyRunning: () => hasMaskedLog(fleet),
  };
}

test('S1: a version that fails behind the login is stopped, also without an access log', {
  skip: needsGroups,
}, async (t) => {
  const fleet = await makeFleet(t);
  withOwnTemporary(fleet, t);
  await fleet.daemon();
  const club = await addClub(fleet, join(fleet.work, 'club'), 'access_log = false');
  await fleet.up('club');
  await breakBehindLogin(club);
});

test('S1: the same holds on an agent', { skip: needsGroups }, async (t) => {
  const raven = await makeFleetWithAgent(t);
  withOwnTemporary(raven.fleet, t);
  await raven.add();
  const club = await addClub(raven.fleet, join(raven.home, 'data/club'));
  await raven.place('club');
  await raven.grant(['club'], ['route']);
  await raven.start();
  await raven.succeeds('up', 'club');
  await breakBehindLogin(club);
});
