import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { echoOf, fleetWithAgent } from './lib/granting-agent.ts';
import { until } from './lib/until.ts';

const NO_SANDBOX =
  spawnSync('bwrap', ['--unshare-pid', '--dev-bind', '/', '/', '--proc', '/proc', 'true']).status !== 0 &&
  'bubblewrap makes no sandbox here';

const RECIPE = 'deployment/echo.toml';
const COMPILER = `const [from, to] = process.argv.slice(1), fs = require('fs');
fs.writeFileSync(to, fs.readFileSync(from, 'utf8') + ';console.log(\\'it was\\', \\'compiled\\')')`;
const COMPILED = `[[compiled]]\nartifact = "app"\npath = "main.mjs"
argv = ["node", "-e", ${JSON.stringify(COMPILER)}, "{input}", "{output}"]\n`;

test('an agent keeps signers, compiles files and compares contracts', async (t) => {
  const { fleet, home, said, owner, grant, bind } = await fleetWithAgent(t);
  const recipe = await readFile(join(fleet.repository, RECIPE), 'utf8');
  const signers = async (): Promise<readonly string[]> => {
    const listed = await fleet.client.keys();
    assert.ok(listed.ok);
    return listed.value.keys.flatMap(({ name, keyId }) => (name === 'echo' ? [keyId] : []));
  };

  await t.test('a signer is created ahead of the first deployment, once agent.toml grants it', async () => {
    assert.match(await said(3, 'key', 'create', 'echo'), /agent-not-granted[^]*powers = \["keys"\]/);
    await grant('keys');
    const { keyId } = JSON.parse(await said(0, 'key', 'create', 'echo', '--json'));
    assert.match(await said(3, 'key', 'create', 'echo'), /key-exists/);
    await said(0, 'up', 'echo');
    assert.deepEqual(await signers(), [keyId]);
  });

  await t.test('a rotation replaces the signer, and both machines forget the old one', async () => {
    const [old] = await signers();
    const files = async () => (await readdir(join(home, 'agent/keys/signers'))).length;
    const before = await files();
    const waiting = await fleet.client.rotateKey('echo');
    assert.ok(waiting.ok && waiting.value.keyId !== old);
    await said(0, 'restart', 'echo');
    await said(0, 'key', 'rotate', 'echo');
    assert.deepEqual(await until(signers, ({ length }) => length === 1), [waiting.value.keyId]);
    assert.equal(await files(), before);
    await said(0, 'verify', 'echo');
  });

  await t.test('the program runs from a compiled file', { skip: NO_SANDBOX }, async () => {
    await fleet.commit({ [RECIPE]: `${recipe}\n${COMPILED}` });
    await bind((text) => text.replace('[interpreter.node]\n', '$&compile = true\n'));
    assert.match(await said(3, 'up', 'echo'), /powers = \["keys", "compile"\]/);
    await grant('compile');
    await said(0, 'up', 'echo');
    assert.match(await said(0, 'logs', 'echo'), /it was compiled/);
  });

  await t.test('the checker that agent.toml names refuses a breaking change', { skip: NO_SANDBOX }, async () => {
    const contract = '[[contract]]\nkind = "text"\nartifact = "app"\npath = "api.txt"\n';
    await fleet.commit({ [RECIPE]: `${recipe}\n${contract}`, 'echo/api.txt': 'one' });
    assert.match(await said(3, 'up', 'echo'), /powers = \["compile", "contracts"\]/);
    await grant('contracts');
    await said(0, 'up', 'echo');
    await fleet.commit({ 'echo/api.txt': 'two' });
    assert.match(await said(5, 'up', 'echo'), /agent\.toml on raven has no \[checker\.text\]/);
    owner.tables = '[checker.text]\nargv = ["/usr/bin/cmp", "{old}", "{new}"]';
    await grant('contracts');
    assert.match(await said(5, 'up', 'echo'), /contract-breaking[^]*differ/);
    await fleet.commit({ 'echo/api.txt': 'one', 'echo/main.mjs': echoOf('second') });
    await said(0, 'up', 'echo');
  });
});
