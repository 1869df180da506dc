import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignments, expandWords } from './expansion.ts';
import { imageName, isOfRegistries } from './image-name.ts';
import { parseInstructions } from './instructions.ts';
import { originsOf, readDockerfile } from './stages.ts';

const imagesOf = (source: string, args: Readonly<Record<string, string>> = {}, stage?: string): readonly string[] =>
  originsOf(readDockerfile(source, { stage, args: new Map(Object.entries(args)), architecture: 'x64' })).flatMap(
    (one) => (one.kind === 'image' ? one.image.reference : []),
  );

test('continuation lines are joined across comments, with any line end and escape character', () => {
  const read = (source: string) => parseInstructions(source).instructions.map(({ line, text }) => `${line} ${text}`);
  assert.deepEqual(read('\uFEFFfrom a\r\nRUN b \\ \r\n # no\r\n\r\n c\r\nRUN d\\'), ['1 a', '2 b  c', '6 d']);
  assert.deepEqual(read('# escape=`\nRUN a\\\nRUN b `\nc'), ['2 a\\', '3 b c']);
});

test('the lines of a here-document are no instructions', () => {
  const { instructions } = parseInstructions(
    'RUN cat <<-A <<"B"\n\tFROM x\n\tA\n# $y\nB\nRUN echo "a <<C d" $((1 << 2 ))',
  );
  assert.deepEqual(
    instructions.map(({ heredocs }) => heredocs),
    [
      [
        { name: 'A', body: 'FROM x\n', expands: true },
        { name: 'B', body: '# $y\n', expands: false },
      ],
      [],
    ],
  );
});

test('variables are replaced outside single quotes', () => {
  const variables = new Map(Object.entries({ A: 'a', E: '' }));
  const words = expandWords('$A/b "$A c" \'$A\' \\$A ${E:-x} ${E-x}. ${N:-${A}} ${A:+y}', variables);
  assert.deepEqual(words, ['a/b', 'a c', '$A', '$A', 'x', '.', 'a', 'y']);
  assert.deepEqual(assignments({ keyword: 'ENV', text: 'B two words' }, variables), [['B', 'two words']]);
});

test('every image of the wanted stage is found, and none of another stage', () => {
  const source = `ARG FROM=node TAG=22
FROM \${FROM}:$TAG AS Base
FROM quay.io/tests AS tests
FROM base
COPY --from=ghcr.io/astral-sh/uv /uv /bin/
COPY --from=0 /a /b
RUN --mount=type=bind,from=localhost:5000/tool:$TARGETARCH,target=/t true`;
  const others = ['ghcr.io/astral-sh/uv:latest', 'localhost:5000/tool:amd64'];
  assert.deepEqual(imagesOf(source), ['docker.io/library/node:22', ...others]);
  assert.deepEqual(imagesOf(source, { FROM: 'example.org/a' }), ['example.org/a:22', ...others]);
  assert.deepEqual(imagesOf(source, {}, 'Tests'), ['quay.io/tests:latest']);
  assert.deepEqual(imagesOf('FROM node AS node'), ['docker.io/library/node:latest']);
});

test('a fault names its line', () => {
  const faults = [
    ['FROM a\nRUM b', 2, /RUM is no instruction/],
    ['FROM a\nRUN <<A\nb', 2, /no line A ends/],
    ['ARG A\nFROM $A', 2, /\$A, which is "", names no stage/],
    ['FROM oci-archive:/a.tar', 1, /names no stage and no image/],
    [`FROM sha256:${'a'.repeat(64)}`, 1, /names no stage and no image/],
    ['FROM a AS b\nCOPY --from=c / /\nFROM b AS c', 2, /needs itself/],
    ['# nothing', 1, /there is no FROM/],
  ] as const;
  for (const [source, line, message] of faults) assert.throws(() => imagesOf(source), { line, message });
});

test('a grant covers whole parts of a name', () => {
  const isGranted = (name: string): boolean =>
    isOfRegistries(imageName(name) ?? assert.fail(), ['ghcr.io/acme', 'docker.io']);
  assert.ok(['node', 'acme/app', 'index.docker.io/node', 'ghcr.io/acme/app'].every(isGranted));
  assert.ok(!['ghcr.io/acme-2/app', 'docker.io.example.org/a', 'docker.io:444/a', 'localhost/a'].some(isGranted));
});

test('an argument in FROM may edit another', () => {
  const source = 'ARG A=$TARGETPLATFORM\nARG B=@{A/\\//-}\nARG C=v1.x.y\nFROM build:@{B#linux-}-@{C//./_}-@{C%.y}';
  const { base } = readDockerfile(source.replaceAll('@', '$'), { args: new Map(), architecture: 'x64' }).wanted;
  assert.partialDeepStrictEqual(base, { image: { reference: 'docker.io/library/build:amd64-v1_x_y-v1.x' } });
});

test('a replacement that grows too long is refused with its line', () => {
  const edit = `\${A//a/${'b'.repeat(300)}}`;
  for (const value of [edit, `\${UNSET:-${edit}}`, `\${A:+${edit}}`]) {
    assert.throws(() => imagesOf(`ARG A=${'a'.repeat(300)}\n\nARG B=${value}\nFROM node`), { line: 3 });
  }
});
