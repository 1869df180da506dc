import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { endFleet, fleetProcesses } from '../../scripts/lib/end-fleet.mjs';
import { commitAll, git } from '../../scripts/lib/ghostlight-source.mjs';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { NO_RELEASE, RELEASE, releasedCommand } from './lib/released.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';
import { json } from './lib/world.ts';

const ALMANAC = join(import.meta.dirname, '../../examples/almanac/almanac.py');
const skip = IS_ROOT ? NO_RELEASE : 'only root can make a fleet below another user’s directory';

/** Runs a command of Idunn, expects its exit code, and answers what it printed. */
async function ends(code: number, command: string, ...words: readonly string[]): Promise<string> {
  const [ended, said] = await new Promise<[unknown, string]>((resolve) => {
    execFile(process.execPath, [command, ...words], (error, out, err) => resolve([error?.code ?? 0, out + err]));
  });
  assert.equal(ended, code, said);
  return said;
}

test(`a fleet that root made with ${RELEASE} in a user’s home is moved while it serves`, { skip }, async (t) => {
  const fleets: string[] = [];
  // Before the work directory is deleted. Programs of the release keep the old path in their words.
  t.after(async () => {
    for (const fleet of fleets) {
      for (const place of fleets) await endFleet({ fleet, runtime: join(place, 'run'), graceMs: 5_000 });
    }
  });
  const { id, work, url } = await makeFleet(t);
  const [home, source] = [join(work, 'home'), join(work, 'almanac')];
  const [from, to] = [join(home, id), join(work, `idunn-${id}`)];
  fleets.push(to, from);
  const released = (...words: string[]) => ends(0, releasedCommand(), '--fleet', from, ...words);
  const idunn = (...words: string[]) => ends(0, IDUNN, '--fleet', to, ...words);
  const relocate = (code: number, place = to) => ends(code, IDUNN, '--fleet', from, 'relocate', place);
  const served = () => json<{ pid: number }>(url, '/version');
  const write = async (entry: string) => {
    const answer = await fetch(`${url}/entries`, { method: 'POST', body: JSON.stringify({ id: entry, text: '' }) });
    assert.equal(answer.status, 201, await answer.text());
  };

  for (const directory of [home, source]) mkdirSync(directory);
  execFileSync('chown', ['lp', home]);
  copyFileSync(ALMANAC, join(source, 'almanac.py'));
  git(source, 'init', '--quiet', '--initial-branch=main');
  commitAll(source, 'Almanac');
  const { port } = new URL(url);
  await released('init', '--repository', source, '--port', port);
  commitAll(source, 'Say how almanac is deployed');
  // Other tests use the ports that init gives to every fleet.
  const file = join(from, 'fleet.toml');
  const ports = `from = ${Number(port) + 1}\nto = ${Number(port) + 18}`;
  writeFileSync(file, readFileSync(file, 'utf8').replace('from = 20_000\nto = 20_999', ports));
  await released('daemon', '--detach');
  await released('up', 'almanac');
  await write('before');
  const { pid } = await served();

  const refused = await ends(3, IDUNN, '--fleet', from, 'upgrade');
  assert.match(refused, /fleet-untrusted: .*belongs to user lp/);
  assert.ok(refused.trimEnd().endsWith(`: idunn --fleet ${from} relocate ${to}`), refused);

  assert.match(await relocate(3, join(home, 'beside')), /fleet-untrusted/);
  assert.match(await relocate(1, source), /stays in .* exists/);
  execFileSync('chown', ['lp', from]);
  assert.match(await relocate(3), /belongs to another user/);
  execFileSync('chown', ['root', from]);

  const binding = join(to, 'bindings/almanac.toml');
  const original = readFileSync(join(from, 'bindings/almanac.toml'));
  // An interruption just before the rename leaves this link.
  symlinkSync(to, to);
  assert.match(await relocate(0), /^Moved the fleet.*\n.*left a link.*\n.*almanac.toml\n/);
  assert.match(await relocate(0), /^The fleet is already in .*\nNext:/);
  assert.match(await ends(1, IDUNN, '--fleet', to, 'relocate', `${to}-again`), /needs no move/);
  writeFileSync(binding, original.toString().replace(/^root = "(.*)"/m, "root = '$1'"));
  assert.match(await relocate(1), /almanac.toml may still name/);
  // One right after the rename leaves the old path in the binding.
  writeFileSync(binding, original);
  assert.match(await relocate(0), /already in.*\n.*almanac.toml\n/);
  assert.match(await ends(3, IDUNN, '--fleet', from, 'status'), new RegExp(`fleet-untrusted[^]*--fleet ${to}\n`));

  await idunn('status');
  await idunn('upgrade');
  await write('moved');
  assert.equal((await served()).pid, pid);
  await idunn('up', 'almanac');
  assert.notEqual((await served()).pid, pid);

  // A router passes its paths on to its successor, so only one that the daemon starts has the new ones.
  const routers = (place: string) =>
    fleetProcesses({ fleet: to, runtime: join(place, 'run') }).filter(({ what }) => what === 'router');
  for (const router of routers(from)) process.kill(router.pid, 'SIGKILL');
  await until(
    () => routers(to),
    ({ length }) => length === 1,
  );
  await until(
    () => served().catch(() => null),
    (answer) => answer !== null,
  );

  // From here on nothing leads through the user’s directory.
  rmSync(from);
  await idunn('restart', 'almanac');
  await idunn('verify', 'almanac');
  await write('after');
  const { entries } = await json<{ entries: { id: string }[] }>(url, '/entries');
  assert.deepEqual(
    entries.map((entry) => entry.id),
    ['before', 'moved', 'after'],
  );
});
