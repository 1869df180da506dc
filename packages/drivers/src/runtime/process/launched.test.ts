import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { Bench, codeOf, PROGRAMS, RELEASE } from './testing/bench.ts';
import { logged } from './testing/logs.ts';

// The first line of a script cannot name a path with a space, which this Node's may have.
const links = mkdtempDisposableSync(join(tmpdir(), 'idunn-node-'));
after(() => links.remove());
const NODE = join(links.path, 'node');
symlinkSync(process.execPath, NODE);
const digestOf = (file: string): string => digestBytes(readFileSync(file));
const packaged = (path: string) => ({ kind: 'artifact', artifact: 'app', path }) as const;

test('I2: a script is seen as itself under the program that its first line names, and no other', async (t) => {
  const bench = new Bench(t);
  const file = bench.file('serve');
  const becoming = `process.execve(process.execPath, [process.execPath, '${bench.file('polite.mjs')}'], {});`;
  const rows = [
    [`#!${NODE} --no-warnings\n${PROGRAMS.polite}`, true],
    [`#!/usr/bin/env node\n${PROGRAMS.polite}`, true],
    [`#!/usr/bin/env -S node --no-warnings\n${PROGRAMS.polite}`, true],
    ['#!/bin/sh\necho up\nwhile :; do sleep 1; done', true],
    // A program that writes over its own words, as many do for ps, is still itself.
    [`#!${NODE}\nprocess.title = 'a server'; ${PROGRAMS.polite}`, true],
    [`#!${NODE}\n${becoming}`, false],
  ] as const;
  for (const [text, proven] of rows) {
    writeFileSync(file, text, { mode: 0o755 });
    const environment = { PATH: { literal: `${dirname(NODE)}:/usr/bin:/bin` } };
    const launch = bench.launch('polite', {
      program: packaged('serve'),
      args: [{ literal: 'two words' }],
      environment,
    });
    const handle = await bench.start(launch);
    await logged(bench.driver.logPath('game', handle.activation), /up/);
    // A later daemon judges alike.
    const observed = await new Bench(t, { ...bench.options }).driver.observe(handle, RELEASE);
    assert.ok(observed.kind === 'seen', JSON.stringify(observed));
    assert.equal(observed.value.argv === handle.argv, proven, text);
    assert.equal(observed.value.executable === digestOf(file), proven, text);
  }
});

test('I2: an interpreter that is a script itself, as npm is, is what the binding admitted', async (t) => {
  const bench = new Bench(t);
  const path = join(bench.root, 'npm');
  writeFileSync(path, `#!${NODE}\nprocess.title = 'npm start'; ${PROGRAMS.polite}`, { mode: 0o755 });
  const entry = { artifact: 'app', path: 'polite.mjs' };
  const program = { kind: 'interpreter', origin: 'host', path, digest: digestBytes('npm'), entry } as const;
  const handle = await bench.start(bench.launch('polite', { program }));
  await logged(bench.driver.logPath('game', handle.activation), /up/);
  const observed = await bench.driver.observe(handle, RELEASE);
  assert.ok(observed.kind === 'seen', JSON.stringify(observed));
  assert.deepEqual([observed.value.executable, observed.value.argv], [digestOf(path), handle.argv]);
  assert.equal(observed.value.entry?.digest, digestOf(bench.file('polite.mjs')));
});

test('a script that cannot be executed is refused with the cause', async (t) => {
  const bench = new Bench(t);
  const refusal = async (text: string): Promise<string> => {
    writeFileSync(bench.file('bad'), text, { mode: 0o755 });
    const launch = bench.launch('polite', { program: packaged('bad') });
    const started = await bench.driver.start(bench.launchRequest(await bench.mint(launch), launch));
    assert.equal(codeOf(started), 'program-not-startable');
    return started.ok ? '' : started.refusal.reason;
  };
  assert.match(await refusal('#!/usr/bin/env python3\r\nprint()\r\n'), /first line ends as on Windows/);
  assert.match(
    await refusal('#!/usr/bin/none\n'),
    /bad cannot be started: its first line names \/usr\/bin\/none: ENOENT/,
  );
  assert.match(await refusal('#!/usr/bin/env none\n'), /asks for "none", which no directory of PATH has/);
  assert.match(await refusal('echo up\n'), /names its interpreter/);
  assert.match(await refusal(`#!${bench.file('bad')}\n`), /names its interpreter/, 'a script that names itself');
});
