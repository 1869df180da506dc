import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { appendFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { addPlain } from './lib/attended.ts';
import { makeFleet } from './lib/fleet.ts';
import { addNotes } from './lib/notes.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';

test('idunn edit, from a laptop', { skip: NO_SSHD }, async (t) => {
  const [fleet, sshd] = [await makeFleet(t), await startSshd(t)];
  await fleet.daemon();
  await addNotes(fleet);
  assert.equal((await fleet.up('notes')).code, 0);
  const [binding, editor] = [join(fleet.directory, 'bindings/notes.toml'), join(sshd.laptop, 'editor')];
  const variables = {
    ...sshd.identity('key'),
    IDUNN_FLEET: fleet.directory,
    VISUAL: `sh "${editor}"`,
    TMPDIR: fleet.work,
  };
  await writeFile(sshd.authorizedKeys, await readFile(join(sshd.laptop, 'key.pub')));
  const saved = (): Promise<string> => readFile(binding, 'utf8');

  await t.test('it reopens after a fault and after a colleague’s edit, and then deploys', async () => {
    await writeFile(
      editor,
      `if grep -q 'both changes' "$1"; then :
elif grep -q '^#idunn> ^.*pat' "$1"; then sed -i 's/^pat /path /' "$1"; sed -i '1i # theirs' '${binding}'
else printf '[health]\\npat = "/up"\\n' >> "$1"; fi`,
    );
    const before = await saved();
    const terminal = sshd.start(variables, ['script', '-qefc', 'idunn edit notes', '/dev/null'], null);
    let answers = 0;
    terminal.child.stdout?.on('data', () => {
      const questions = terminal.said().match(/\[y\/n\]/gi)?.length ?? 0;
      for (; answers < questions; answers++) terminal.child.stdin?.write(answers < 3 ? 'y\n' : 'n\n');
    });
    const { code, out } = await terminal.ended;
    assert.equal(code, 0, out);
    assert.match(out, /unknown-field.*state-changed.*health\.probe\.path.*deploy notes with it/s);
    assert.equal(await saved(), `# theirs\n${before}[health]\npath = "/up"\n`);
    const settings = await fleet.client.settings('notes');
    assert.equal(settings.ok && settings.value.live?.healthPath, '/up');
  });

  await t.test('a refused text stays on the laptop', async () => {
    await writeFile(editor, `sed -i 's/^target = .*/target = "other"/' "$1"`);
    const { code, err } = await sshd.start(variables, ['idunn', 'edit', 'notes', '--yes']).ended;
    assert.notEqual(code, 0);
    assert.match(await readFile(/kept in (.*)/.exec(err)?.[1] ?? assert.fail(err), 'utf8'), /"other"/);
    assert.doesNotMatch(await saved(), /"other"/);
  });

  await t.test('it repairs a broken binding', async () => {
    const before = await saved();
    await appendFile(binding, '[broken\n');
    await writeFile(editor, `sed -i '/broken/d' "$1"`);
    const { code, err } = await sshd.start(variables, ['idunn', 'edit', 'notes', '--yes']).ended;
    assert.deepEqual([code, await saved()], [0, before], err);
  });

  await t.test('an app is deleted with its parts, but not while another service needs it', async () => {
    await addPlain(fleet, 'helper', 17, '[link.notes]\nservice = "notes"\nport = 80\n');
    const refused = await fleet.client.deleteApp('notes', { deleteState: true });
    assert.equal(refused.ok || refused.refusal.code, 'provider-in-use');
    const part = join(fleet.directory, 'bindings/helper.toml');
    await writeFile(part, `part_of = "notes"\n${await readFile(part, 'utf8')}`);
    assert.equal((await fleet.up('helper')).code, 0);
    const deleted = await fleet.client.deleteApp('notes', { deleteState: true });
    assert.ok(deleted.ok, JSON.stringify(deleted));
    assert.deepEqual([existsSync(binding), existsSync(part)], [false, false]);
  });
});
