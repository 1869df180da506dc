import assert from 'node:assert/strict';
import { test } from 'node:test';
import { satisfies } from '@idunn/kernel/versions';
import type { Facts } from '../facts.ts';
import { readSources } from '../read-sources.ts';
import { doubtsOf, type Files, proposedFor } from '../testing/proposed.ts';
import { bindingText } from '../write/binding.ts';
import { recipeText } from '../write/recipe.ts';
import { withTools } from './tools.ts';

const NAMES = ['python3', 'node', 'npm', 'go', 'java', 'javac', 'ruby', 'bundle', 'sh', 'find'];
const VERSIONS = { python: '3.11.2', node: '20.19.0', go: '1.22.4', java: '17.0.15', ruby: '3.1.2' };
const MACHINE = {
  programs: Object.fromEntries(NAMES.map((name) => [name, `/usr/bin/${name}`])),
  installed: Object.fromEntries(Object.entries(VERSIONS).map(([name, version]) => [name, { version }])),
};

function proposed(files: Files, machine: Partial<Facts> = {}) {
  const texts = Object.entries(files).map(([path, text]) => ({ path, text }));
  const facts = { ...MACHINE, ...machine, tracked: Object.keys(files), texts, network: [] } as unknown as Facts;
  const known = { ...facts, repository: '/srv/app', prefix: '', ref: 'refs/heads/main', commit: '0', remote: null };
  return { facts: known, proposal: withTools(proposedFor(files, {}, facts), known) };
}
const toolsOf = (files: Files, machine?: Partial<Facts>) => proposed(files, machine).proposal.tools;

const FLASK = { 'requirements.txt': 'flask==3.0.3', 'app.py': 'from flask import Flask\napp = Flask(__name__)' };
const node = (more: object = {}) => ({
  'package.json': JSON.stringify({ scripts: { start: 'node server.js' }, dependencies: { a: '1' }, ...more }),
  'server.js': '',
});
const GO = { 'main.go': 'package main' };
const RACK = { 'config.ru': '', Gemfile: 'gem "puma"' };
const pom = (properties: string) => `${properties}<artifactId>spring-boot-maven-plugin</artifactId>`;
const GRADLE = { 'gradle/wrapper/gradle-wrapper.properties': 'distributionUrl=gradle-9.1.0-bin.zip' };

const CASES: readonly (readonly [Files, Record<string, string> | undefined])[] = [
  [FLASK, undefined],
  [
    { ...FLASK, 'requirements.txt': 'flask\nDjango==6.0.7', 'setup.cfg': 'python_requires = >=3.10' },
    { python: '3.13' },
  ],
  [{ ...FLASK, 'setup.cfg': 'Language :: Python :: 3.13\nLanguage :: Python :: 3.12' }, { python: '3.13' }],
  [{ ...FLASK, 'setup.cfg': 'Language :: Python :: 3.12\nLanguage :: Python :: 3.9' }, undefined],
  [{ ...FLASK, 'pyproject.toml': '[project]\ndependencies = ["flask"]', 'uv.lock': '' }, { uv: '0' }],
  [{ ...FLASK, '.python-version': '3.11\n' }, undefined],
  [{ ...FLASK, '.python-version': '# ours\n3.12.4\n', Dockerfile: 'FROM python:3.10' }, { python: '3.12.4' }],
  [{ ...FLASK, 'runtime.txt': 'python-3.10.2' }, { python: '3.10.2' }],
  [{ ...FLASK, Pipfile: '[requires]\npython_version = "3.9"' }, { python: '3.9' }],
  [
    { ...FLASK, 'pyproject.toml': '[project]\nrequires-python = ">=3.9"', Dockerfile: 'FROM python:3.13' },
    { python: '3.13' },
  ],
  [
    { ...FLASK, 'pyproject.toml': '[project]\nrequires-python = ">=3.12"', Dockerfile: 'FROM python:3' },
    { python: '3.13' },
  ],
  [{ ...node({ engines: { node: '>=20' } }), Dockerfile: 'ARG V=24\nFROM node:$V-slim' }, { node: '24' }],
  [{ ...node({ engines: { node: '>=20' } }), Dockerfile: 'FROM node:18' }, undefined],
  [{ ...node({ engines: { node: '>=20.20' } }), Dockerfile: 'FROM node:20' }, { node: '20' }],
  [{ ...node(), 'pnpm-lock.yaml': "lockfileVersion: '6.0'" }, { pnpm: '8' }],
  [{ ...GO, 'go.mod': 'module a\n\ngo 1.21\n\ntoolchain go1.24.2' }, { go: '1.26' }],
  [{ ...FLASK, 'pyproject.toml': '[project]\nrequires-python = ">=3.12,<3.13"' }, { python: '3.12' }],
  [{ ...FLASK, 'mise.toml': '[tools]\npython = "3.14"\n[hooks]\nenter = "x"' }, { python: '3.14' }],
  [{ ...FLASK, Dockerfile: 'FROM docker.io/python:3.12-slim AS base' }, { python: '3.12' }],
  [{ ...FLASK, Dockerfile: 'ARG PYTHON_VERSION=3.13\nFROM python:$PYTHON_VERSION' }, { python: '3.13' }],
  [{ 'app.py': FLASK['app.py'], 'pyproject.toml': '[project]\ndependencies = ["flask"]', 'uv.lock': '' }, { uv: '0' }],
  [node({ engines: { node: '^18 || >=20.9' } }), undefined],
  [node({ engines: { node: '>=23' } }), { node: '24' }],
  [node({ volta: { node: '18.20.2' } }), { node: '18.20.2' }],
  [{ ...node(), '.nvmrc': 'lts/jod' }, { node: '22' }],
  [{ ...node(), Dockerfile: 'FROM node:lts-slim' }, { node: '24' }],
  [
    {
      ...GO,
      'go.mod': 'module a',
      Makefile: 'all:\n\t@npx vite build',
      Dockerfile: 'FROM alpine\nCOPY --from=node:26-alpine /usr /usr\nWORKDIR /a\nCOPY . .\nRUN make',
    },
    { node: '26' },
  ],
  [{ ...node(), '.nvmrc': 'lts/*' }, undefined],
  [{ ...node(), '.tool-versions': 'nodejs 24.1.0\npython 3.8' }, { node: '24.1.0' }],
  [{ ...node({ packageManager: 'pnpm@9.1.0+sha512.0' }), 'pnpm-lock.yaml': '' }, { pnpm: '9.1.0' }],
  [{ ...node(), 'yarn.lock': '' }, { yarn: '1' }],
  [{ ...node(), 'yarn.lock': '__metadata:' }, { yarn: '4' }],
  [{ ...GO, 'go.mod': 'module a\n\ngo 1.21' }, undefined],
  [{ ...GO, 'go.mod': 'module a\n\ngo 1.99' }, { go: '1.26' }],
  [{ ...GO, 'go.mod': 'module a\n\ngo 1.24.2' }, { go: '1.26' }],
  [{ ...RACK, '.ruby-version': 'ruby-3.4.1' }, { ruby: '3.4.1' }],
  [{ ...RACK, Gemfile: 'ruby "~> 3.3.0"\ngem "puma"' }, { ruby: '3.3' }],
  [{ 'pom.xml': pom('<java.version>17</java.version>') }, { maven: '3' }],
  [{ 'pom.xml': pom('<release>11</release><spring.boot-version>3.5.4</spring.boot-version>') }, { maven: '3' }],
  [
    { 'pom.xml': pom(''), 'system.properties': 'java.runtime.version=1.8' },
    { java: '8', maven: '3' },
  ],
  [
    { ...GRADLE, 'build.gradle': 'id "org.springframework.boot"\nJavaLanguageVersion.of(21)' },
    { java: '21', gradle: '9' },
  ],
];

test('init asks for a tool only where the machine lacks what the repository names', () => {
  for (const [files, tools] of CASES) assert.deepEqual(toolsOf(files), tools, JSON.stringify(files));
});

test('a version file at the top counts for a folder', async () => {
  const files: Files = { '.nvmrc': '24', 'api/server.js': '' };
  const { texts } = await readSources({
    prefix: 'api',
    tracked: ['server.js'],
    executable: [],
    everything: () => Promise.resolve(Object.keys(files)),
    read: (path) => Promise.resolve(Buffer.from(files[path] ?? '')),
  });
  const { facts } = proposed(node());
  assert.deepEqual(withTools(proposedFor(node()), { ...facts, prefix: 'api', texts }).tools, { node: '24' });
});

test('a program that is missing, closed to other users, or without pip is replaced', () => {
  assert.deepEqual(toolsOf(node(), { programs: {} }), { node: '22' });
  assert.deepEqual(toolsOf(node(), { installed: { node: { lacks: 'access' } } }), { node: '22' });
  assert.deepEqual(toolsOf(FLASK, { installed: { python: { lacks: 'pip' } } }), { python: '3.13' });
});

test('the recipe asks, the binding grants and names no path, and an unknown version gets no tick', () => {
  const { proposal, facts } = proposed({ ...FLASK, '.python-version': '3.99' }, { programs: {} });
  assert.match(recipeText(proposal, ''), /\[tools\]\npython = "3\.99"/);
  const { text, missing } = bindingText(proposal, facts, { stateRoot: '/srv/app', port: 80 });
  assert.match(text, /^tools = \["python"\]/m);
  assert.deepEqual([missing, /python3/.test(text)], [[], false]);
  assert.match(doubtsOf(proposal), /python 3\.99 is newer/);
  assert.ok(!proposal.guesses.some(({ what }) => what.includes('3.99')));
});

test('ranges are read as npm, Python and Bundler read them', () => {
  const fits = ['22', '22.x', '^22.1', '~22.3', '>= 18 <23', '20 - 22', '~=22.1', '~> 22.3.0', '!=21.*', '*', '<=22'];
  const fails = ['22.4', '^20', '~22.2', '>=22.3.2', '<22', '18 || 20', '~=22.2.0', '!=22.*', '>=18,<22.3'];
  assert.deepEqual(
    [...fits, ...fails].filter((range) => satisfies('22.3.1', range)),
    fits,
  );
});
