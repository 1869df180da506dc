import assert from 'node:assert/strict';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { addNotes, notesServer } from './lib/notes.ts';
import { until } from './lib/until.ts';

const bindingOf = (fleet: Fleet, target: string): string => join(fleet.directory, `bindings/${target}.toml`);

async function must(fleet: Fleet, ...words: readonly string[]): Promise<void> {
  const { code, out, err } = await fleet.idunn(...words);
  assert.equal(code, 0, out + err);
}

async function portOf(fleet: Fleet, target: string): Promise<number> {
  return Number(/^listen = .*port = (\d+)/m.exec(await readFile(bindingOf(fleet, target), 'utf8'))?.[1]);
}

test('a service gets X-Real-IP from its first answer on, unless its binding says no', async (t) => {
  const fleet = await makeFleet(t);
  await fleet.daemon();
  await addNotes(fleet);
  const echo = notesServer('').replace(
    "(_, response) => response.end('')",
    "({ headers }, to) => to.end(headers['x-real-ip'])",
  );
  await fleet.commit({ 'notes/server.mjs': echo });
  const url = `http://127.0.0.1:${await portOf(fleet, 'notes')}`;
  const seen = async () => (await fetch(url, { headers: { 'x-real-ip': '192.0.2.1' } })).text();
  await must(fleet, 'up', 'notes');
  assert.equal(await seen(), '127.0.0.1');
  await must(fleet, 'restart', 'notes');
  assert.equal(await seen(), '127.0.0.1');

  const text = await readFile(bindingOf(fleet, 'notes'), 'utf8');
  await writeFile(bindingOf(fleet, 'notes'), text.replace('[route]', '[route]\nreal_ip = false'));
  await must(fleet, 'up', 'notes');
  await until(seen, (address) => address === '192.0.2.1');
});

test('a removed service gives up its port and its domain, and can still be deployed anew', async (t) => {
  const fleet = await makeFleet(t);
  const { client } = fleet;
  await addNotes(fleet);
  const port = await portOf(fleet, 'notes');
  const source = `[source]\npush = true\nminimum_revision = "${'a'.repeat(40)}"\n`;
  const project = `schema = "idunn.binding/v1"\ntarget = "shop"\n${source}`;
  await writeFile(bindingOf(fleet, 'shop'), `${project}[state]\nroot = "${fleet.work}/shop"\n[compose]\n`);
  // No certificate is ordered, because no route with a domain ever serves.
  await appendFile(
    join(fleet.directory, 'fleet.toml'),
    '\n[acme]\ndirectory = "https://127.0.0.1:1/"\nagree_to_terms = true\n',
  );
  await fleet.daemon();
  await must(fleet, 'up', 'notes');
  const wantPort = (mayMove: boolean) => client.changeProject('shop', { website: 'web:80', route: { port, mayMove } });
  assert.equal((await wantPort(false)).ok, false);

  await must(fleet, 'remove', 'notes', '--confirm', 'notes');
  const changed = await wantPort(true);
  assert.deepEqual(changed.ok ? changed.value.listen?.port : changed, port);
  assert.notEqual(await portOf(fleet, 'notes'), port);

  const addDomain = (target: string) => client.changeDomains(target, { add: ['notes.localhost'], deploys: false });
  assert.ok((await addDomain('notes')).ok);
  const before = await readFile(bindingOf(fleet, 'notes'), 'utf8');
  const fleetFile = join(fleet.directory, 'fleet.toml');
  const agreed = await readFile(fleetFile, 'utf8');
  await writeFile(fleetFile, agreed.replace(/\n\[acme\][^]*$/, ''));
  assert.equal((await addDomain('shop')).ok, false, 'nobody has agreed to the terms of a certificate authority');
  assert.equal(await readFile(bindingOf(fleet, 'notes'), 'utf8'), before);
  await writeFile(fleetFile, agreed);
  const taken = await addDomain('shop');
  assert.match(JSON.stringify(taken), /shop got the address of notes, which was removed/);
  assert.match(JSON.stringify(await addDomain('ghostlight')), /belongs to shop/);

  await must(fleet, 'up', 'notes');
  assert.equal(await (await fetch(`http://127.0.0.1:${await portOf(fleet, 'notes')}`)).text(), 'nothing');
});
