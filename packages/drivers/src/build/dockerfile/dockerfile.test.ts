import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ignoring, originsOf, readDockerfile } from '@idunn/kernel/dockerfile';
import { confiningOptions } from './anchored-build.ts';
import { grantedImages } from './base-images.ts';
import { type Builder, builderFor, networkOf, preferredBuilder } from './builder.ts';
import { traceReader } from './buildkit/trace.ts';
import { NeedsNetwork, type PreviewRules } from './flags.ts';
import { homeOf, openedEntry } from './open-up.ts';
import { rewrite } from './rewrite.ts';

const args = new Map(Object.entries({ SOURCE_COMMIT: 'abc', TOKEN: 'secret' }));
const read = (source: string) => readDockerfile(source, { args, architecture: 'x64' });

function rewritten(source: string, hasHostNetwork = false, builder: Builder = 'podman', preview?: PreviewRules) {
  const dockerfile = read(source);
  const environment = new Map([['GOPATH', '/go']]);
  const images = originsOf(dockerfile).flatMap((one) =>
    one.kind === 'image'
      ? [[one.image.reference, { pinned: `${one.image.repository}@1`, environment, shell: undefined }] as const]
      : [],
  );
  return rewrite(dockerfile, {
    images: new Map(images),
    args,
    labels: { a: 'b' },
    cacheScope: 'own',
    hasHostNetwork,
    builder,
    hasHeredocs: builder === 'buildkit',
    ...(preview && { preview }),
  });
}

test('the engine gets pinned images, caches of the target, and only the arguments that are declared', () => {
  const { text, files, ...given } = rewritten(`# syntax=docker/dockerfile:1.7
FROM --platform=$BUILDPLATFORM golang AS Build
ARG SOURCE_COMMIT TARGETARCH
RUN --mount=type=cache,target=$GOPATH/pkg --mount=type=secret,id=npmrc <<EOF
FROM example.org/hidden
EOF
FROM scratch
COPY --link --from=build /a /a
COPY --from=ghcr.io/a/b /b /b
COPY <<EOF /etc/
text
EOF`);
  assert.deepEqual(text.split('\n'), [
    'FROM docker.io/library/golang@1 AS idunn-build',
    'LABEL a=b',
    'ARG SOURCE_COMMIT TARGETARCH',
    'RUN --mount=type=cache,target=/go/pkg,id=own--go-pkg ["/bin/sh","-c","FROM example.org/hidden\\n"]',
    'FROM scratch AS idunn-1',
    'LABEL a=b',
    'COPY --from=idunn-build /a /a',
    'COPY --from=ghcr.io/a/b@1 /b /b',
    'COPY .idunn-heredoc-0/EOF /etc/',
    '',
  ]);
  assert.deepEqual([...files], [['.idunn-heredoc-0/EOF', 'text\n']]);
  assert.deepEqual(Object.fromEntries(given.args), { SOURCE_COMMIT: 'abc', TARGETARCH: 'amd64' });
});

test('I11: every other way to an image or a privilege is refused by name', () => {
  const ways = [
    ['# syntax=example.org/builder\nFROM a', /syntax=example.org\/builder/],
    ['FROM --platform=linux/arm64 a', /only for this machine/],
    ['FROM a\nRUN --security=insecure b', /--security=insecure is not supported/],
    ['FROM a\nRUN --mount=type=bind,FROM=b c', /FROM=b is not supported/],
    ['FROM a\nRUN --mount="from=b" c', /is not supported/],
    ['FROM a\nENV B=/b,from=c\nRUN --mount=target=$B d', /target=\/b,from=c is not supported/],
    ['FROM a\nRUN --mount=source=../..,target=/b c', /source=..\/.. is not supported/],
    ['FROM a\nRUN --mount=type=secret,id=b,required c', /secret is required/],
    ['FROM a\nCOPY \u0085--from=b / /', /flag that cannot be read/],
    ['FROM a\nCOPY --"from"=b / /', /is not supported/],
    ['FROM a AS b\nONBUILD COPY --from=c / /\nFROM b', /ONBUILD is not supported/],
  ] as const;
  for (const [source, message] of ways) assert.throws(() => rewritten(source, true), { message }, source);
});

test('under Docker an argument keeps the cache of each stage to the target and to its last --no-cache', () => {
  const { text } = rewritten('FROM a AS b\nRUN c\nFROM b\nRUN d', false, 'buildkit');
  assert.equal(text.match(/^ARG IDUNN_CACHE=own\nRUN /gm)?.length, 2);
});

test('I11: a build argument cannot choose the builder', () => {
  const args = new Map([['BUILDKIT_SYNTAX', 'example.org/builder']]);
  const context = {
    images: new Map(),
    args,
    labels: {},
    cacheScope: 'own',
    hasHostNetwork: false,
    builder: 'buildkit',
  } as const;
  assert.throws(() => rewrite(read('FROM scratch\nARG BUILDKIT_SYNTAX'), context), /BUILDKIT_SYNTAX is not supported/);
  assert.equal(rewrite(read('FROM scratch'), context).args.size, 0);
});

test('I11: a URL and the network of the machine need their grant', () => {
  for (const line of [
    'ADD https://example.org/a /',
    'ADD git@example.org:a.git /',
    'ADD $A /',
    'RUN --network=host a',
  ]) {
    assert.throws(() => rewritten(`FROM a\n${line}`), NeedsNetwork);
    rewritten(`FROM a\n${line}`, true);
  }
  rewritten('FROM a\nADD files.tar /');
});

test('I11: a refusal lists the registries to grant, and a release is never a base image', () => {
  const barred = grantedImages(read('FROM a\nRUN --mount=from=ghcr.io/b/c d'), 'Dockerfile', ['docker.io']);
  assert.match(barred.ok ? '' : barred.refusal.remedy, /registries = \["docker.io", "ghcr.io"\]/);
  assert.equal(grantedImages(read('FROM localhost/idunn/fleet:1'), 'Dockerfile', ['localhost']).ok, false);
});

test('Docker builds with BuildKit, but never in place of a limit or a list of hosts', () => {
  const open = { network: 'host', limits: { memoryBytes: null, cpuMillis: null } } as const;
  const limited = { ...open, limits: { memoryBytes: 9, cpuMillis: null } };
  const listed = { ...open, network: { name: 'few', hosts: [], connections: 1, maxBytes: 1 } };
  const grants = [open, { ...open, network: null }, limited, listed];
  const chosen = (text: string, isPreview = false): readonly string[] =>
    grants.map((grant) => {
      const builder = builderFor(text, preferredBuilder(grant, { isPodman: false, isPreview }), grant);
      return builder.ok ? builder.value : 'refused';
    });
  assert.deepEqual(chosen('RUN a'), ['buildkit', 'buildkit', 'classic', 'classic']);
  assert.deepEqual(chosen('COPY --chmod=755 a b'), ['buildkit', 'buildkit', 'refused', 'refused']);
  assert.deepEqual(new Set(chosen('RUN a', true)), new Set(['classic']));
  const remapped = grants.map((grant) =>
    confiningOptions({ ...grant, isPodman: false, anchor: { name: 'a', pid: 1 } }, networkOf(grant, true)),
  );
  assert.deepEqual(remapped, [
    { networkmode: 'default' },
    { networkmode: 'none' },
    { networkmode: 'default', memory: '9', memswap: '9' },
    { networkmode: 'container:a' },
  ]);
});

test('BuildKit gets here-documents in a stage before all others, and no file in its context', () => {
  const { text, files } = rewritten('FROM a\nCOPY --chmod=u+x,g+x <<EOF /b\nFROM c\nEOF', false, 'buildkit');
  assert.equal(files.size, 0);
  assert.match(text, /^FROM scratch AS idunn.heredocs\nCOPY <<"(\w+)" \S+\n\1\nCOPY <<"(\w+)" \S+\nFROM c\n\2\nFROM /);
  assert.ok(text.endsWith('COPY --from=idunn.heredocs --chmod=u+x,g+x .idunn-heredoc-0/EOF /b\n'));
});

test('the messages of BuildKit become text', () => {
  const field = (number: number, bytes: Buffer) => Buffer.concat([Buffer.of(number * 8 + 2, bytes.length), bytes]);
  const vertex = field(1, Buffer.concat([field(3, Buffer.from('RUN a')), field(5, Buffer.of())]));
  const log = field(3, Buffer.concat([Buffer.of(3 * 8, 1), field(4, Buffer.from('done\n'))]));
  assert.equal(traceReader()(Buffer.concat([vertex, vertex, log])), 'RUN a\ndone\n');
});

test('.dockerignore is read as Docker reads it', () => {
  const { ignores } = ignoring('\uFEFF# a\r\n/log/*\r\n!/log/.keep\n*.md\n**/*.tmp\nnode_modules/\nv[0-9]?\n');
  assert.ok(['log/a', 'log/b/c', 'a.md', 'a.tmp', 'b/c/a.tmp', 'node_modules/a', 'v1a'].every(ignores));
  assert.ok(!['log', 'log/.keep', 'b/a.md', 'amd', 'b/node_modules', '# a', 'v1'].some(ignores));
});

test('the last layer opens what the image’s own user could write or read, and leaves the system alone', () => {
  const modeOf = (name: string, mode: number, uid = 0) =>
    openedEntry({ name, mode, uid, type: name.endsWith('/') ? 'directory' : 'file' }, '/usr/src/app')?.mode;
  assert.equal(modeOf('usr/src/app/tmp/', 0o755), 0o775);
  assert.equal(modeOf('var/cache/nginx/', 0o755), 0o775);
  assert.equal(modeOf('root/', 0o700), 0o770);
  assert.equal(modeOf('home/a/key', 0o600, 1_000), 0o660);
  const left = [
    ['usr/bin/', 0o755],
    ['usr/src/app/node_modules/a/', 0o755],
    ['etc/shadow', 0o640],
    ['etc/passwd', 0o644],
  ] as const;
  for (const [name, mode] of left) assert.equal(modeOf(name, mode), undefined, name);
});

test('several files go into a directory, also where the line has no slash', () => {
  const copied = (words: string) => rewritten(`FROM a\nCOPY ${words}`).text.split('\n')[2];
  assert.equal(copied('package*.json .'), 'COPY package*.json ./');
  assert.equal(copied('--chown=1 go.mod go.sum /src'), 'COPY --chown=1 go.mod go.sum /src/');
  assert.equal(copied('["a b", "c", "/d"]'), 'COPY ["a b","c","/d/"]');
  for (const kept of ['target/*.jar app.jar', 'a b /c/', 'a "b c"']) assert.equal(copied(kept), `COPY ${kept}`);
});

test('a stage has the arguments of the stage that it is built on', () => {
  const { text } = rewritten('FROM a AS base\nARG OWNER=node\nFROM base\nCOPY --chown=$OWNER a b');
  assert.match(text, /FROM idunn-base .*\nLABEL a=b\nARG OWNER=node\nCOPY --chown=node a b\n$/);
});

test('HOME is that of the image’s user', () => {
  const accounts = 'root:x:0:0::/root:/bin/sh\nnode:x:1000:1000::/home/node:/bin/sh\nnobody:x:9:9::/nonexistent:\n';
  const homes = ['', 'node', '1000:5', 'nobody', '7'].map((user) => homeOf(user, accounts));
  assert.deepEqual(homes, ['/root', '/home/node', '/home/node', null, null]);
});

test('a preview has no cache mount, and on an old Podman no mount that could lead out of the build', () => {
  const rules = { variables: [], isSafeSource: (path: string) => path !== 'link' };
  const run = (mount: string, preview: PreviewRules = rules) =>
    rewritten(`FROM a AS a\nFROM b\nRUN --mount=${mount},target=/m x`, false, 'podman', preview)
      .text.split('\n')
      .at(-2);
  assert.equal(run('type=cache'), 'RUN x');
  assert.equal(run('source=file,ro=false'), 'RUN --mount=type=bind,source=file,ro,target=/m x');
  assert.equal(run('from=a'), 'RUN --mount=type=bind,from=idunn-a,target=/m,ro x');
  for (const mount of ['source=link', 'source=file,src=link', 'from=a,source=/file', 'rw', 'readwrite']) {
    assert.throws(() => run(mount), /before Podman 5.3.2/, mount);
    assert.ok(run(mount, { variables: [] })?.startsWith('RUN --mount=type=bind'));
  }
});
