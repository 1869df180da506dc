import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import type { LaunchContract, LaunchProgram } from '@idunn/config';
import { digestBytes } from '@idunn/kernel';
import { Bench, RELEASE } from './testing/bench.ts';
import { logged } from './testing/logs.ts';

const NODE = process.execPath;
const PATH = `${dirname(NODE)}:/usr/bin:/bin`;
const SERVER = `setInterval(() => {}, 1e6); console.log('up');`;

const packaged = (path: string): LaunchProgram => ({ kind: 'artifact', artifact: 'app', path });
const run = (path: string, entry: string, args: readonly string[] = [], module?: string): LaunchProgram => ({
  kind: 'interpreter',
  origin: 'host',
  path,
  digest: digestBytes(path),
  entry: { artifact: 'app', path: entry },
  args: args.map((literal) => ({ literal })),
  ...(module === undefined ? {} : { module }),
});

interface Kind {
  readonly what: string;
  readonly program: LaunchProgram;
  readonly becomes?: LaunchProgram;
  readonly args?: readonly string[];
  readonly prepare?: (directory: string) => void;
  /** The program of another maker that it needs. */
  readonly needs?: string;
}

const script = (text: string) => (directory: string) => {
  writeFileSync(join(directory, 'start.sh'), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  mkdirSync(join(directory, 'web'));
  writeFileSync(join(directory, 'web/server.js'), SERVER);
  writeFileSync(join(directory, 'web/__main__.py'), 'import time\nprint("up", flush=True)\ntime.sleep(1000)\n');
};
const STARTED = { program: run('/bin/sh', 'start.sh'), becomes: run(NODE, 'web/server.js') };

const KINDS: readonly Kind[] = [
  { what: 'node --flag file', program: run(NODE, 'polite.mjs', ['--no-warnings', '--max-old-space-size=64']) },
  {
    what: 'python3 -m module',
    program: run('/usr/bin/python3', 'web/__main__.py', ['-m'], 'web'),
    prepare: script(''),
    needs: '/usr/bin/python3',
  },
  {
    what: 'java -jar',
    program: run('/usr/bin/java', 'app.jar', ['-Xmx32m', '-jar']),
    prepare: makeJar,
    needs: '/usr/bin/javac',
  },
  {
    what: 'npm start',
    program: run('/usr/bin/npm', 'package.json', [], 'start'),
    prepare: (directory) =>
      writeFileSync(
        join(directory, 'package.json'),
        '{"name":"a","version":"1.0.0","scripts":{"start":"node polite.mjs"}}',
      ),
    needs: '/usr/bin/npm',
  },
  {
    what: 'a command of a dependency',
    program: run(NODE, 'node_modules/.bin/red'),
    prepare: (directory) => {
      mkdirSync(join(directory, 'node_modules/.bin'), { recursive: true });
      mkdirSync(join(directory, 'node_modules/red'));
      writeFileSync(join(directory, 'node_modules/red/red.js'), SERVER);
      symlinkSync('../red/red.js', join(directory, 'node_modules/.bin/red'));
    },
  },
  {
    what: 'a binary and the files beside it',
    program: packaged('bin/server'),
    args: ['conf/settings'],
    prepare: (directory) => {
      for (const name of ['bin', 'conf']) mkdirSync(join(directory, name));
      copyFileSync('/bin/sh', join(directory, 'bin/server'));
      writeFileSync(join(directory, 'conf/settings'), 'echo up; while :; do sleep 1; done');
    },
  },
  { what: 'exec', ...STARTED, prepare: script('exec node web/server.js') },
  { what: 'exec from another directory', ...STARTED, prepare: script('cd web; exec node ../web/server.js') },
  {
    what: 'exec by way of env and nice',
    ...STARTED,
    prepare: script('exec env A=b nice -n 1 node "$PWD/web/server.js"'),
  },
  {
    what: 'exec of a script by its first line',
    program: packaged('start.sh'),
    becomes: packaged('serve'),
    prepare: (directory) => {
      script('exec ./serve --port 1')(directory);
      writeFileSync(join(directory, 'serve'), `#!/usr/bin/env node\n${SERVER}`, { mode: 0o755 });
    },
  },
  {
    what: 'exec of a binary',
    program: packaged('start.sh'),
    becomes: packaged('server'),
    prepare: (directory) => {
      script('exec ./server up.sh')(directory);
      copyFileSync('/bin/sh', join(directory, 'server'));
      writeFileSync(join(directory, 'up.sh'), 'echo up; while :; do sleep 1; done');
    },
  },
  {
    what: 'exec of a module that names itself for ps',
    program: packaged('start.sh'),
    becomes: run(NODE, 'web/server.js', [], 'web'),
    prepare: script(`exec node -e "process.title = 'web: master'; ${SERVER}" web`),
  },
];

for (const { what, program, becomes, args = [], prepare, needs = '/bin/sh' } of KINDS) {
  test(`I2: what was launched is proven: ${what}`, { skip: !existsSync(needs) }, async (t) => {
    const bench = new Bench(t);
    const directory = dirname(bench.file('any'));
    prepare?.(directory);
    const launch: LaunchContract = bench.launch('polite', {
      program,
      ...(becomes === undefined ? {} : { becomes }),
      args: args.map((literal) => ({ literal })),
      environment: { PATH: { literal: PATH }, HOME: { literal: bench.root } },
    });
    const handle = await bench.start(launch);
    await logged(bench.driver.logPath('game', handle.activation), /up/);
    const observed = await bench.driver.observe(handle, RELEASE);
    assert.ok(observed.kind === 'seen', JSON.stringify(observed));
    const runs = becomes ?? program;
    const file = (path: string): string => digestBytes(readFileSync(path));
    assert.equal(observed.value.argv, handle.argv);
    assert.equal(observed.value.executable, file(runs.kind === 'artifact' ? bench.file(runs.path) : pathOf(runs)));
    assert.equal(
      observed.value.entry?.digest,
      runs.kind === 'interpreter' ? file(bench.file(runs.entry.path)) : undefined,
    );
  });
}

test('I10: a start script is nobody yet until its exec, and another program than it names is told', async (t) => {
  const bench = new Bench(t);
  const go = bench.file('go');
  script(`echo preparing; while [ ! -e go ]; do sleep 0.01; done; exec node "$(cat go)"`)(dirname(go));
  const environment = { PATH: { literal: PATH } };
  const observe = async (turnsInto: string) => {
    const handle = await bench.start(bench.launch('polite', { ...STARTED, environment }));
    const log = bench.driver.logPath('game', handle.activation);
    await logged(log, /preparing/);
    const early = await bench.driver.observe(handle, RELEASE);
    assert.match(early.kind === 'unknown' ? early.because : early.kind, /has not ended in exec/);
    writeFileSync(`${go}.new`, turnsInto);
    execFileSync('mv', [`${go}.new`, go]);
    await logged(log, /up/);
    const observed = await bench.driver.observe(handle, RELEASE);
    execFileSync('rm', [go]);
    return observed.kind === 'seen' && observed.value.argv === handle.argv;
  };
  assert.equal(await observe('web/server.js'), true);
  assert.equal(await observe('polite.mjs'), false);
});

test('I2: a program that only shares the name of the sealed one, or is told it as a word, is not proven', async (t) => {
  for (const turns of [
    'cd other; exec node server.js',
    'cd other; exec node web/server.js',
    'exec node other/server.js web/server.js',
    'exec node --no-warnings other/server.js web/server.js',
    'exec node < other/server.js',
  ]) {
    const bench = new Bench(t);
    const directory = dirname(bench.file('any'));
    script(turns)(directory);
    mkdirSync(join(directory, 'other/web'), { recursive: true });
    for (const name of ['server.js', 'web/server.js']) writeFileSync(join(directory, 'other', name), SERVER);
    const handle = await bench.start(bench.launch('polite', { ...STARTED, environment: { PATH: { literal: PATH } } }));
    await logged(bench.driver.logPath('game', handle.activation), /up/);
    const observed = await bench.driver.observe(handle, RELEASE);
    assert.ok(observed.kind === 'seen', turns);
    assert.notEqual(observed.value.argv, handle.argv, turns);
  }
});

const pathOf = (program: LaunchProgram): string =>
  program.kind === 'interpreter' && program.origin === 'host' ? program.path : '';

function makeJar(directory: string): void {
  const main = 'public static void main(String[] a) throws Exception';
  const text = `class App { ${main} { System.out.println("up"); Thread.sleep(1000000); } }`;
  writeFileSync(join(directory, 'App.java'), text);
  execFileSync('/usr/bin/javac', ['App.java'], { cwd: directory });
  execFileSync('/usr/bin/jar', ['cfe', 'app.jar', 'App', 'App.class'], { cwd: directory });
}
