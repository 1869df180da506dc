import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { runsSealed } from './becomes.ts';

const NPM = { file: digestBytes('npm'), runs: digestBytes('node') };

/** Command line, sealed file, and the module that stands for it, where one does. */
type Case = readonly [words: string, file: string, module?: string];

const SEALED: readonly Case[] = [
  ['node --title web --env-file .env --require ./other.js server.js', 'server.js'],
  ['node --enable-source-maps server', 'server.js'],
  ['python3 -I -W ignore -u web/__main__.py --port 1', 'web/__main__.py'],
  ['python3 -u -m web.serve', 'web/serve.py', 'web.serve'],
  ['python3 -m gunicorn web:app', 'packages/gunicorn/__main__.py', 'gunicorn'],
  ['java -Xmx64m -jar app.jar x', 'app.jar'],
  ['java -cp lib/*:app.jar -Da=b Main', 'app.jar', 'Main'],
  ['java -cp lib/* Main', 'lib/a.jar'],
  ['deno run --allow-net server.js', 'server.js'],
  ['node npm start', 'package.json', 'start'],
];

const OTHERS: readonly Case[] = [
  ['node other.js server.js', 'server.js'],
  ['node --no-warnings other.js server.js', 'server.js'],
  ['node --require ./server.js other.js', 'server.js'],
  ['node -e 1 server.js', 'server.js'],
  ['node other.js start', 'package.json', 'start'],
  ['node web/server.js', 'server.js'],
  ['python3 -m other web.serve', 'web/serve.py', 'web.serve'],
  ['python3 -m serve', 'web/serve.py', 'serve'],
  ['java -jar other.jar app.jar', 'app.jar'],
  ['java -cp other.jar Main', 'app.jar', 'Main'],
  ['java -cp app.jar Other Main', 'app.jar', 'Main'],
  ['python3', 'server.js'],
];

test('I2: what an interpreter runs is told by the word in the position of the program', (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'idunn-becomes-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  const files =
    'server.js other.js web/server.js .env web/__main__.py web/serve.py serve.py other.py app.jar other.jar';
  for (const file of [...files.split(' '), 'lib/a.jar', 'packages/gunicorn/__main__.py', 'package.json', 'npm']) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), file);
  }
  const runs = ([words, file, module]: Case): boolean =>
    runsSealed(
      { words: words.split(' '), cwd },
      { file: join(cwd, file), ...(module === undefined ? {} : { module }) },
      NPM,
    );
  for (const one of SEALED) assert.equal(runs(one), true, one[0]);
  for (const one of OTHERS) assert.equal(runs(one), false, one[0]);
});

test('a program that left the directory that it began in is known by the end of its path', () => {
  const sealed = { file: '/srv/release/web/server.js' };
  assert.equal(runsSealed({ words: ['node', '--x', './web/server.js'], cwd: '/' }, sealed, undefined), true);
  assert.equal(runsSealed({ words: ['node', 'b/server.js'], cwd: '/' }, sealed, undefined), false);
});
