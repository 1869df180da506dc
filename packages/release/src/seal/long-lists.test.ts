import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ArtifactFile, errorPagesIn, type Plan, sealedArtifact } from '@idunn/config';
import { examplePlan, valueOf } from '@idunn/config/testing';
import { canonicalJson, digestBytes, digestJson } from '@idunn/kernel';
import { contractChanges } from '../contracts/documents.ts';
import { abridged, LONG_LIST_FILES } from './long-lists.ts';
import { readReleaseRecord } from './record.ts';
import { sealedProgram, sealRelease } from './seal.ts';

const file = (path: string): ArtifactFile => ({ path, digest: digestBytes(path), bytes: 1, executable: false });
const link = (path: string, target: string): ArtifactFile => ({ ...file(path), link: target });

const example = examplePlan();
const plan: Plan = {
  ...example,
  launch: { ...example.launch, cwd: { artifact: 'server', path: 'lib' } },
  errorPages: { artifact: 'server', path: 'pages' },
  contracts: [{ id: 'api', kind: 'protobuf', artifact: 'server', path: 'api' }],
};
const needed = [
  file('api/one.proto'),
  link('api/two.proto', '../lib/7'),
  link('current', 'v2'),
  file('lib/0'),
  file('lib/7'),
  file('pages/503.html'),
  link('server.js', 'current/main.js'),
  file('v2/main.js'),
];
const rest = Array.from({ length: LONG_LIST_FILES }, (_, n) => file(`lib/other "é\\ ${n}`));
const artifact = sealedArtifact('server', 'directory', [...rest, ...needed]);
const whole = valueOf(sealRelease(plan, [artifact], '{}', 'key'));

test('an artifact’s digest is that of its canonical list', () => {
  assert.equal(artifact.digest, digestJson({ kind: artifact.kind, files: artifact.files }));
});

test('the record of a long list holds what decisions look up, and nothing else', () => {
  const record = readReleaseRecord(canonicalJson(abridged(whole))) ?? assert.fail();
  assert.deepEqual(record.artifacts[0]?.files, needed);
  assert.deepEqual(valueOf(sealedProgram(plan, record.artifacts)).entry, whole.entry);
  assert.deepEqual(errorPagesIn(plan, record.artifacts), errorPagesIn(plan, whole.artifacts));
  assert.deepEqual(contractChanges([plan, record], [plan, whole]), []);
});
