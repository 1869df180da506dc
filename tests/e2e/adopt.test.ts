import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adoption } from '@idunn/schemas';
import { bootNotesUnit } from './lib/notes-unit.ts';
import { NO_SERVER } from './lib/server.ts';

test('a systemd unit is adopted', { skip: NO_SERVER }, async (t) => {
  const notes = await bootNotesUnit(t);
  const { server, blocks, token } = notes;
  const commands = blocks.filter((block) => block.kind === 'command');
  const written: string[] = [];
  const follow = async (some: typeof commands): Promise<readonly (string | null)[]> => {
    const runners = [];
    for (const { words, code } of some) {
      const ran = await server.run(words);
      assert.equal(ran.code, code, `${words.join(' ')}\n${ran.out}${ran.err}`);
      assert.ok(!(ran.out + ran.err).includes(token));
      if (words[1] !== 'adopt') continue;
      written.push(`note-${written.length}0`);
      runners.push(await notes.write(written.at(-1) ?? ''));
    }
    return runners;
  };
  const refusalOf = async (...words: readonly string[]): Promise<string> => {
    const { code, out } = await server.run(['idunn', 'adopt', ...words, '--json']);
    const { refusal } = JSON.parse(out) as { refusal: { code: string; reason: string } };
    return `${code} ${refusal.code}: ${refusal.reason}`;
  };

  await t.test('its secrets are in no file, and its user and its data are in the proposal', async () => {
    assert.deepEqual(await follow(commands.slice(0, 3)), ['systemd']);
    const files = await server.sh('cat /etc/idunn/bindings/notes.toml /opt/notes/deployment/idunn/recipe.toml');
    assert.ok(!files.includes(token));
    for (const line of ['user = "notes"', '{ secret = "API_TOKEN" }', '"{state-path:data}/notes.db"']) {
      assert.ok(files.includes(line), `${line}\n${files}`);
    }
  });

  await t.test('what cannot be adopted is refused, and the unit is not touched', async () => {
    const pid = await server.sh(`systemctl show --property=MainPID notes
      systemd-run --quiet --service-type=exec --unit=reader -p StandardInput=file:/var/lib/notes/notes.db sleep 600`);
    assert.match(await refusalOf('nothing'), /^3 adopt-unit-unknown/);
    assert.match(await refusalOf('notes', '--back'), /^3 adopt-not-open/);
    assert.match(await refusalOf('notes', '--yes'), /^3 adopt-state-in-use: sleep \(process \d+\) has .*notes.db/);
    assert.equal(await server.sh('systemctl stop reader; systemctl show --property=MainPID notes'), pid);
  });

  await t.test('a deployment that fails brings the unit back on its own files, also without a terminal', async () => {
    // The rehearsal has passed when the unit stops, so only the deployment meets this freeze.
    const before = await server.sh(`stat -c %i /var/lib/notes/notes.db; mkdir /run/systemd/system/notes.service.d
      echo 'hit() { kill -s $1 -- -$(cat /run/adopt.pid); }; hit HUP; hit INT
        /usr/local/bin/idunn freeze engage notes --reason now; hit INT' > /run/meanwhile.sh
      printf '[Service]\\nExecStopPost=+/bin/sh /run/meanwhile.sh\\n' \
        > /run/systemd/system/notes.service.d/freeze.conf; systemctl daemon-reload`);
    const line = 'echo $$ > /run/adopt.pid; exec idunn adopt notes --yes --json';
    const { code, out, err } = await server.run(['setsid', '--wait', 'sh', '-c', line]);
    assert.equal(code, 5, out + err);
    assert.match(adoption.parse(JSON.parse(out)).refusal?.reason ?? '', /waited on the freeze/);
    assert.equal(await notes.runner(), 'systemd');
    const after = await server.sh(`stat -c %i /var/lib/notes/notes.db; idunn freeze clear notes > /dev/null
      rm -r /run/systemd/system/notes.service.d; systemctl daemon-reload`);
    assert.equal(after, before);
  });

  await t.test('the guide "From a systemd unit" does what it says, and loses neither a row nor a file', async () => {
    assert.deepEqual(await follow(commands.slice(3)), ['systemd', 'idunn', 'systemd', 'idunn', 'idunn']);
    const kept = await notes.kept();
    assert.deepEqual({ ...kept, files: kept?.files.toSorted() }, { rows: written, files: written, token });
    assert.equal((await server.run(['systemctl', 'is-enabled', 'notes'])).out, 'disabled\n');
    assert.equal(await server.sh('ls /var/tmp/two-writers 2> /dev/null || echo none'), 'none\n');
  });
});
