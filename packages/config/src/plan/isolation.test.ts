import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes, seen } from '@idunn/kernel';
import * as documents from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import { withdrawnGrants } from './withdrawn-grants.ts';

const { binding, faultLines, fleetOf, hostFacts, refusalOf, valueOf } = documents;

const bound = (target: string, more: string) =>
  binding(`schema = "idunn.binding/v1"
target = "${target}"
source.origin = "https://example.org/web.git"
source.ref = "refs/heads/main"
source.minimum_revision = "${'1'.repeat(40)}"
source.token = { secret = "forge" }
interpreter.node.path = "/usr/bin/node"
endpoint = {}
${more}`);

const PREVIEW = 'preview_of = "shop"\nworkload.user = "web"\n';
const PART = 'preview_of = "shop"\npart_of = "fix"\n';
const offering = (port: number): string =>
  `capabilities = ["cache"]\nroute = { protocol = "tcp", listen.port = ${port} }`;
const OTHERS = [
  bound('cache', offering(7_000)),
  bound('another-cache', `preview_of = "shop"\npart_of = "another"\n${offering(7_001)}`),
  bound('fix-cache', PART + offering(7_002)),
  bound('fix-api', `${PART}route = { listen.port = 7003, names = ["api.example.org"] }`),
  bound('fix-docs', `${PART}route = { listen.port = 7003, names = ["docs.example.org"], internal.port = 7004 }`),
];
const host = hostFacts({
  uid: 0,
  accounts: { web: seen({ uid: 1_500, gid: 1_500 }) },
  interpreters: { '/usr/bin/node': seen(digestBytes('node')) },
});

function compile(granted: string, asked = '', others = OTHERS) {
  const recipe = documents.recipe(`schema = "idunn.recipe/v1"
target = "fix"
artifact = [{ id = "app", path = "dist", kind = "directory" }]
health = { kind = "http", path = "/" }
service.artifact = "app"
service.path = "server.js"
service.interpreter = "node"
service.protocol = "http"
${asked}`);
  const own = bound('fix', granted);
  const [fleet, facts] = [fleetOf(...others, own), documents.factsFor(recipe)];
  return compilePlan({ fleet, machine: 'local', binding: own, recipe, facts, hostFacts: host });
}

const link = (service: string): string => `link.one = { service = "${service}", port = 80 }`;
const NEEDS = 'dependency = [{ kind = "required", capability = "cache", schema = "cache/1" }]';

test('only a preview is isolated, and a release from before is not started as one', () => {
  assert.partialDeepStrictEqual(valueOf(compile(PREVIEW)).launch, {
    isolated: { relaysPort: true },
    endpoint: { socket: true },
  });
  const plain = valueOf(compile('workload.user = "web"'));
  assert.equal(plain.launch.isolated, undefined);
  const preview = bound('fix', PREVIEW);
  assert.match(withdrawnGrants(plain, fleetOf(preview), preview, host)[0]?.message ?? '', /is not isolated/);
});

test('what would lead out of a preview is refused', () => {
  const cases = [
    [link('cache'), '', /cache is not a part of this preview/],
    [link('another-cache'), '', /another-cache is not a part of this preview/],
    [link('fix-api'), '', /needs route\.internal/],
    ['secret.db.server = "cache"', '', /secret\.db: cache is not a part/],
    ['peers = ["cache"]', 'conflicts = ["cache"]', /conflicts: cache is not a part/],
    ['peers = ["cache"]', 'ordering.before = ["cache"]', /ordering: cache is not a part/],
    ['uses = ["cache"]', NEEDS.replace(' }', ', provider = "cache" }'), /cache is not a part/],
    ['workload.driver = "systemd"', '', /cannot isolate/],
    ['secret.forge.stored = true', 'service.secrets = ["forge"]', /it opens the repository/],
  ] as const;
  for (const [granted, asked, why] of cases) assert.match(faultLines(compile(PREVIEW + granted, asked)).join(), why);
  assert.match(faultLines(compile('preview_of = "shop"')).join(), /needs its own user/);
  assert.equal(valueOf(compile(PREVIEW + link('fix-docs'))).launch.links?.[0]?.address.port, 7_004);
});

test('a preview and its production never take each other as a provider', () => {
  const { graph, launch } = valueOf(compile(`${PREVIEW}uses = ["cache"]`, NEEDS));
  assert.deepEqual([graph?.dependencies[0]?.provider, launch.links?.[0]?.address.port], ['fix-cache', 7_002]);
  assert.equal(refusalOf(compile('uses = ["cache"]', NEEDS, OTHERS.slice(1))).code, 'provider-missing');
});

test('workload.workers = false leaves out workers and jobs', () => {
  const program = 'path = "server.js", interpreter = "node"';
  const asked = `process = [{ id = "mail", ${program} }]\njob = [{ id = "bill", schedule = "0 0 * * *", ${program} }]`;
  const counts = (granted: string) => {
    const { companions, jobs } = valueOf(compile(granted, asked)).launch;
    return [companions?.length, jobs?.length];
  };
  assert.deepEqual(counts(''), [1, 1]);
  assert.deepEqual(counts('workload.workers = false'), [undefined, undefined]);
});
