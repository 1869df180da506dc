import assert from 'node:assert/strict';
import { test } from 'node:test';
import { declared, IMAGE, NODE, proposed } from '../testing/declared.ts';
import { doubtsOf } from '../testing/proposed.ts';

test("a Dockerfile is found in any folder and by a name that a file gives, but not another program's", async () => {
  for (const path of ['scripts/Dockerfile', 'packaging/docker/alpine/Dockerfile', 'docker/default.Dockerfile']) {
    const { image } = await proposed({ ...NODE, [path]: IMAGE, 'Dockerfile.dev': IMAGE, 'e2e/Dockerfile': IMAGE });
    assert.partialDeepStrictEqual(image, { dockerfile: path, context: '.' });
  }
  const named = await proposed({ ...NODE, 'ops/image': IMAGE, 'fly.toml': '[build]\ndockerfile = "/ops/image"' });
  assert.equal(named.image?.dockerfile, 'ops/image');
  assert.equal((await proposed({ ...NODE, 'ui/Dockerfile': IMAGE, 'ui/package.json': '{}' })).kind, 'node');
});

test('the last stage is built, with a question if it is for development', async () => {
  const Dockerfile = 'FROM node AS base\nFROM base AS live\nCMD node .\nFROM base AS dev\nCMD node .';
  const proposal = await proposed({ Dockerfile });
  assert.equal(proposal.image?.stage, undefined);
  assert.match(doubtsOf(proposal), /is the build of dev meant for a server/);
});

test('a Dockerfile that gives no image for a server is named, and the stack is taken', async () => {
  const doubling = `FROM node\nENV A=a\n${'ENV A=$A$A\n'.repeat(40)}`;
  for (const [Dockerfile, why] of [
    ['FROM node\nARG OUT=dist/*.js\nCOPY $OUT .', /copies dist, which is not in Git/],
    ['ARG TAG\nFROM node:$TAG', /Dockerfile:2: node:\$TAG/],
    [`FROM node\nCMD node ${'a '.repeat(100_000)}`, /Dockerfile:2: its command is longer/],
    [doubling, /Dockerfile:19: its variables expand to more/],
  ] as const) {
    const proposal = await proposed({ ...NODE, Dockerfile });
    assert.equal(proposal.kind, 'node');
    assert.match(doubtsOf(proposal), why);
  }
});

test('an image that runs its Procfile gets no further processes', async () => {
  const files = { Dockerfile: 'FROM ruby\nCMD ["bin/boot"]', Procfile: 'web: a\nworker: bin/jobs' };
  assert.equal((await proposed(files)).processes.length, 1);
  assert.deepEqual((await proposed({ ...files, 'bin/boot': '#!/bin/ruby\nrun("Procfile")' })).processes, []);
});

test('a script of HEALTHCHECK declares the path', async () => {
  const files = { Dockerfile: `${IMAGE}HEALTHCHECK CMD /check.sh`, 'check.sh': 'wget -q http://$ADDRESS:$PORT/alive' };
  assert.equal((await declared(files)).health, '/alive');
});
