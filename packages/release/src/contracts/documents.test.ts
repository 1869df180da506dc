import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ArtifactFile,
  compilePlan,
  parseFleet,
  parseRecipe,
  type SealedRelease,
  sealedArtifact,
  withdrawnGrants,
} from '@idunn/config';
import {
  binding,
  change,
  docsExample,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  STATIC_RECIPE,
  valueOf,
} from '@idunn/config/testing';
import { digestBytes } from '@idunn/kernel';
import { contractChanges, DOCUMENT_LIMIT_BYTES, pairOf, whyDocumentsUnfit } from './documents.ts';

const file = (path: string, text: string, more: Partial<ArtifactFile> = {}): ArtifactFile => ({
  path,
  digest: digestBytes(text),
  bytes: text.length,
  executable: false,
  ...more,
});

function build(path: string, ...files: ArtifactFile[]) {
  const plan = { artifacts: [], contracts: [{ id: 'api', kind: 'openapi', artifact: 'app', path }] };
  const release = { release: digestBytes(path), artifacts: [sealedArtifact('app', 'directory', files)] };
  return [plan, release as Partial<SealedRelease> as SealedRelease] as const;
}

const unfit = (...[path, ...files]: Parameters<typeof build>): string | undefined => {
  const [plan, { artifacts }] = build(path, ...files);
  return whyDocumentsUnfit(plan, artifacts)?.reason;
};

test('a document is its bytes: it may move or be linked to, and other files do not count', () => {
  const old = build('api.json', file('api.json', 'one'), file('main.js', 'a'));
  const link = file('api.json', 'doc/ä.json', { link: 'doc/ä.json' });
  assert.deepEqual(contractChanges(old, build('api.json', link, file('doc/ä.json', 'one'), file('main.js', 'b'))), []);
  const directory = (name: string) => build('wit', file(`wit/${name}`, 'one'), file('with.txt', name));
  assert.deepEqual(contractChanges(directory('a.wit'), directory('a.wit')), []);
  const [renamed] = contractChanges(directory('a.wit'), directory('b.wit'));
  assert.deepEqual(
    renamed?.next?.files.map(([path]) => path),
    ['b.wit'],
  );
});

test('a pair names both documents and their direction, and nothing else of the builds', () => {
  const of = (text: string, code = 'a') => build('api.json', file('api.json', text), file('main.js', code));
  const pair = (...both: Parameters<typeof contractChanges>) => pairOf(contractChanges(...both));
  assert.equal(pair(of('one'), of('two')), pair(of('one', 'b'), of('two', 'c')));
  const dropped = pair(of('one'), [{ artifacts: [] }, of('one')[1]]);
  const all = [pair(of('one'), of('two')), pair(of('two'), of('one')), pair(of('one'), of('three')), dropped];
  assert.equal(new Set(all).size, 4);
});

test('a build is not sealed whose own document is missing, too large or a link to nothing', () => {
  assert.equal(unfit('api', file('api/a', '', { bytes: DOCUMENT_LIMIT_BYTES })), undefined);
  assert.match(unfit('api', file('api/a', '', { bytes: DOCUMENT_LIMIT_BYTES }), file('api/b', 'x')) ?? '', /32 MiB/);
  assert.match(unfit('api', file('api.json', 'one')) ?? '', /app\/api, is missing/);
  assert.match(unfit('api', file('api/a', 'b', { link: 'b' })) ?? '', /api\/a, a link/);
});

const { service } = recipe().recipe;
const ENTRY = `artifact = "${service?.artifact}"\npath = "${service?.path}"\n`;
const CONTRACT = `\n[[contract]]\nkind = "openapi"\n${ENTRY}`;
const compiledBy = (program: string, entry = ENTRY): string =>
  `\n[[compiled]]\n${entry}argv = ["${program}", "{input}", "--out={output}"]\n`;

function planned(more: string, granted = binding()) {
  const asked = recipe(docsExample('recipe') + more);
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return valueOf(compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts() }));
}

test('I11: a plan has compiled files only by the binding’s word, and a rollback needs that word still', () => {
  assert.equal('contracts' in planned(''), false);
  assert.equal(planned(CONTRACT).contracts?.[0]?.id, 'openapi');
  assert.equal('compiled' in planned(compiledBy('node')).launch, false);
  const allowing = binding(
    change(docsExample('binding'), '[interpreter.node]\n', '[interpreter.node]\ncompile = true\n'),
  );
  const plan = planned(compiledBy('node'), allowing);
  assert.deepEqual(plan.launch.compiled?.[0]?.args, ['{input}', '--out={output}']);
  const withdrawn = [allowing, binding()].map(
    (bound) => withdrawnGrants(plan, fleetOf(bound), bound, hostFacts()).length,
  );
  assert.deepEqual(withdrawn, [0, 1]);
});

test('faults of contracts, compiled files and checkers name their cause', () => {
  const faults = (more: string, text = docsExample('recipe')): string =>
    faultLines(parseRecipe(text + more, 'r')).join();
  assert.match(faults(CONTRACT + CONTRACT), /two contracts are called "openapi"/);
  assert.match(faults('\n[[contract]]\nkind = "wit"\nartifact = "none"\n'), /no \[\[artifact\]\] has the id "none"/);
  assert.match(faults(CONTRACT, STATIC_RECIPE), /contract: a static release/);
  assert.match(faults(compiledBy('cc')), /begins with service.interpreter/);
  assert.match(faults(compiledBy('node', ENTRY.replace('path = "', 'path = "x'))), /neither the file of \[service\]/);
  const checker = (argv: string): string =>
    faultLines(parseFleet(`schema = "idunn.fleet/v1"\nid = "f"\n[checker.wit]\nargv = ${argv}\n`, 'f')).join();
  assert.match(checker('["diff", "{both}"]'), /absolute path/);
  assert.match(checker('["/usr/bin/diff", "{old}"]'), /\{old\} and \{new\}, or \{both\}/);
  assert.match(checker('["/usr/bin/diff", "{both}"]\nmounts = ["/tmp/tools"]'), /sandbox's own/);
});
