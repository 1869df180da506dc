import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FIRST_INCIDENT_CODES, INCIDENT_CODES, LATER_INCIDENT_CODES } from '@idunn/authority';
import { catalogue } from '@idunn/kernel';
import { readRepository } from './lib/repository.ts';
import { readReleases } from './lib/surface/releases.ts';

/** The engine stores the refusals of these packages in its records. */
const STORED_FROM = /^packages\/(?:authority|drivers|stores|system|host|machine|release|config)\//;

/** Later codes that leave the way back open, each with the reason: the new setting that it needs, for example. */
const NOT_STORED_BY_DEFAULT: Readonly<Record<string, string>> = {
  'compose-container-failed': 'needs compose',
  'compose-database-older': 'needs compose',
  'compose-drops-data': 'needs compose',
  'compose-invalid': 'needs compose',
  'compose-missing': 'needs compose',
  'compose-mount-unsafe': 'needs compose',
  'compose-not-granted': 'needs compose',
  'compose-volume-gone': 'needs compose',
  'container-root-unmapped': 'needs workload.container_root',
  'container-unknown': 'needs compose; for another service, only the answer to exec has it',
  'isolation-unavailable': 'needs preview_of',
  'look-outdated': 'needs up --go-live',
  'look-unavailable': 'needs up --look or rehearsal.look',
  'scrub-failed': 'needs previews.data or copy',
  'mysql-busy': 'needs state.mysql',
  'mysql-copy-failed': 'needs state.mysql',
  'mysql-programs-missing': 'needs state.mysql',
  'mysql-unavailable': 'needs state.mysql',
  'mysql-unfit': 'needs state.mysql',
};

const ADVICE = 'docs/contributing/testing.md says under "The way back" where a new cause goes.';

test('no record gains by default a code that 5ad3813b cannot read', () => {
  const known = Object.keys(readReleases()['5ad3813b']?.codes ?? assert.fail());
  const sources = [...readRepository().files.values()].filter(
    ({ path, role }) => role === 'product' && STORED_FROM.test(path),
  );
  const later = [
    ...Object.keys(catalogue).filter(
      (code) =>
        !INCIDENT_CODES.some((one) => one === code) &&
        !known.includes(`error ${code}`) &&
        sources.some(({ text }) => text.includes(`'${code}'`)),
    ),
    ...FIRST_INCIDENT_CODES.filter((code) => !known.includes(`incident ${code}`)),
  ];
  assert.deepEqual(new Set(later), new Set(Object.keys(NOT_STORED_BY_DEFAULT)), ADVICE);
});

test('no record of a Compose project gains a code that 6cc5d56c cannot read', () => {
  const known = readReleases()['6cc5d56c']?.codes ?? assert.fail();
  const ofProjects = Object.entries(NOT_STORED_BY_DEFAULT).filter(([, why]) => why.startsWith('needs compose'));
  assert.ok(ofProjects.length > 0);
  assert.deepEqual(
    ofProjects.filter(([code]) => !(`error ${code}` in known)),
    [],
    ADVICE,
  );
});

test('no incident that 53424c07 reads has a code that it does not know', () => {
  const known = readReleases()['53424c07']?.codes ?? assert.fail();
  assert.deepEqual(
    [...FIRST_INCIDENT_CODES, ...LATER_INCIDENT_CODES].filter((code) => !(`incident ${code}` in known)),
    [],
    ADVICE,
  );
});
