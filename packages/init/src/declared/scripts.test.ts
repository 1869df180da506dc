import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Proposal } from '../model.ts';
import { declared, NODE, proposed, STACK } from '../testing/declared.ts';
import { type Files } from '../testing/proposed.ts';

test("a package's script is the release command only if it migrates for a server", async () => {
  const releaseOf = async (scripts: Files) => (await declared({ 'package.json': JSON.stringify({ scripts }) })).release;
  assert.equal(await releaseOf({ 'db:migrate': 'node tools/up.js' }), 'npm run db:migrate');
  assert.equal(await releaseOf({ migrate: 'prisma migrate dev', 'db:migrate': 'prisma migrate reset' }), undefined);
  assert.equal(await releaseOf({ migrate: 'node up.js', premigrate: 'npm run build' }), undefined);
  assert.equal(await releaseOf({ migrate: 'node up.js', start: 'npm run migrate && node .' }), undefined);
});

test('a package.json of tools does not hide the server', async () => {
  const java = { 'pom.xml': '<artifactId>spring-boot-maven-plugin</artifactId>', 'tool.js': '' };
  const Dockerfile = 'FROM maven\nCMD ["java", "-jar", "/shop.jar"]';
  for (const files of [{ 'package.json': '{"main":"tool.js"}' }, { ...NODE, Dockerfile }]) {
    assert.equal((await proposed({ ...java, ...files }, STACK)).service.interpreter, 'java');
  }
});

test('a compound start is rewritten whole, without what the release command runs', async () => {
  const go = {
    'go.mod': 'module a/shop',
    'cmd/main.go': 'package main',
    Procfile: 'web: bin/shop migrate && bin/shop',
  };
  const lineOf = ({ service }: Proposal) => service.interpreterArgs?.[1];
  assert.equal(lineOf(await proposed(go)), './out/program migrate && exec ./out/program');
  const Dockerfile = 'FROM golang\nCMD ./shop migrate && ./shop';
  const released = await proposed({ ...go, Dockerfile }, { ...STACK, postgres: true });
  assert.deepEqual([lineOf(released), released.releaseCommand?.args], ['exec ./out/program', ['migrate']]);
  assert.doesNotMatch(JSON.stringify(released), /Dockerfile says|node server/);
});

test("a Python package is not the app's folder", async () => {
  const shop = { 'shop/__init__.py': '', 'shop/manage.py': 'import click', 'shop/wsgi.py': 'app = Flask(__name__)' };
  assert.equal((await proposed({ ...shop, 'requirements.txt': 'flask' })).args.at(-1), 'shop.wsgi:app');
});
