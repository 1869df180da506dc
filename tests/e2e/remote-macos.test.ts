import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { IDUNN, makeFleet } from './lib/fleet.ts';
import { addNotes, notesServer } from './lib/notes.ts';
import { NO_SSHD, startSshd, type Variables } from './lib/sshd.ts';
import { until } from './lib/until.ts';

/** Linux, as like macOS as it gets: Node calls the system darwin, and there is no /proc or /sys. */
const AS_ON_MACOS = [
  ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs none /proc && mount -t tmpfs none /sys && exec "$@"', 'sh'],
  [realpathSync(process.execPath), '--import'],
  ['data:text/javascript,Object.defineProperty(process,"platform",{value:"darwin"})', IDUNN],
].flat();

const skip = NO_SSHD || (process.getuid?.() !== 0 && 'only root can hide /proc');

test('the command on a machine that is not Linux', { skip }, async (t) => {
  const fleet = await makeFleet(t);
  const notes = await addNotes(fleet);
  const sshd = await startSshd(t);
  const ada = { ...sshd.identity('ada'), IDUNN_FLEET: fleet.directory };
  copyFileSync(join(sshd.laptop, 'ada.pub'), sshd.authorizedKeys);
  await fleet.daemon();
  const says = async (as: Variables, words: readonly string[], expected: RegExp, code = 0): Promise<void> => {
    const ran = await sshd.start(as, [...AS_ON_MACOS, ...words], 'typed').ended;
    assert.equal(ran.code, code, ran.out + ran.err);
    assert.match(ran.out + ran.err, expected);
  };

  await t.test('without a server it refuses, or works on a person’s own keys', async () => {
    await says({}, ['status'], /linux-required[^]*--host ssh:/, 3);
    await says({}, ['daemon'], /linux-required[^]*ssh -t USER@SERVER "idunn daemon"/, 3);
    await says({}, ['key', 'authorizer'], /In the binding: authorizers/);
    await says(
      {},
      ['authorize', 'notes', '--for', 'fleet', '--sequence', '1', '--commit', 'a'.repeat(40)],
      /"signatures"/,
    );
  });

  await t.test('with --host it deploys and operates', async () => {
    await notes.release('from a laptop');
    await says(ada, ['up', 'notes'], /admitted: notes/);
    assert.equal(await notes.served(), 'from a laptop');
    await says(ada, ['status'], /notes +. healthy/);
    await says(ada, ['logs', 'notes'], /serving from a laptop/);
    await says(ada, ['secret', 'set', 'notes', 'token'], /token/);
  });

  await t.test('it pushes from its own clone, and uploads what it has built', async () => {
    const binding = join(fleet.directory, 'bindings/notes.toml');
    const pushed = readFileSync(binding, 'utf8').replace('[source]', '$&\npush = true');
    writeFileSync(binding, `${pushed}\n[prebuilt]\nupload = true\n`);
    mkdirSync(join(sshd.laptop, 'built'));
    writeFileSync(join(sshd.laptop, 'built/server.mjs'), notesServer('built here'));
    await says(ada, ['up', 'notes', '--from', fleet.repository, '--artifact', 'app=built'], /admitted: notes/);
    assert.equal(await notes.served(), 'built here');
  });

  await t.test('the page is relayed', async () => {
    const open = sshd.start(ada, [...AS_ON_MACOS, 'open']);
    const link = await until(() => /http:\S+/.exec(open.said())?.[0] ?? '', Boolean);
    assert.equal((await fetch(link)).status, 200);
    open.child.kill('SIGINT');
    assert.equal((await open.ended).code, 0);
  });
});
