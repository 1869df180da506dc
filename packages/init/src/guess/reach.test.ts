import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Files, proposedFor } from '../testing/proposed.ts';

/** Each file reads a variable of its own, so the variables show which files count. */
const read = (files: Files): string =>
  proposedFor(files)
    .open.map(({ name }) => name)
    .toSorted()
    .join(' ');

test('only the code that the start command imports is searched', () => {
  const node = {
    'package.json': '{}',
    'server.js': "import './lib/one.js'; require('@/two')",
    'lib/one.ts': 'process.env.ONE',
    'src/two/index.js': 'process.env.TWO',
    'lib/unused.js': 'process.env.UNUSED',
  };
  const python = {
    'app.py': 'from shop import one',
    'shop/one.py': 'from . import (\n  two,\n)\nos.getenv("ONE")',
    'shop/two.py': 'os.getenv("TWO")',
    'shop/unused.py': 'os.getenv("UNUSED")',
  };
  const go = {
    'go.mod': 'module a.org/shop',
    'main.go': 'package main\nimport "a.org/shop/two"\nos.Getenv("ONE")',
    'bundle.js': 'process.env.UNUSED',
    'two/two.go': 'os.Getenv("TWO")',
    'unused/unused.go': 'os.Getenv("UNUSED")',
  };
  for (const files of [node, python, go]) assert.equal(read(files), 'ONE TWO');
});

test('all code counts if the program loads a directory', () => {
  const files = { 'package.json': '{}', 'routes/shop.js': 'process.env.ONE' };
  for (const [server, found] of [
    ["app.register(require('@fastify/autoload'), { dir })", 'ONE'],
    ["for (const file of fs.readdirSync('routes')) require('./routes/' + file)", 'ONE'],
    ['for (const file of await readdir(routes)) await import(join(routes, file))', 'ONE'],
    ["require('fs').readdirSync('photos')", ''],
  ] as const)
    assert.equal(read({ ...files, 'server.js': server }), found, server);
});

test('for a built program, all code counts but that of demos and maintainers', () => {
  const files = {
    'package.json': '{"scripts":{"build":"tsc","start":"node dist/main.js"}}',
    'src/one.ts': 'process.env.ONE',
    'scripts/release.js': 'process.env.RELEASE',
    'src/examples/demo.ts': 'process.env.DEMO',
  };
  assert.equal(read(files), 'ONE');
});
