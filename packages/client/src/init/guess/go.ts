import { evidence, type Facts, sources, textOf } from '../facts.ts';
import type { BuildStep, ProposedLaunch } from '../model.ts';

const BUILD_MS = 900_000;
const TEST: BuildStep = { id: 'test', stage: 'test', argv: ['go', 'test', './...'], timeoutMs: BUILD_MS };

/** A program of Go, built to one file: the main package at the top, or the one in `cmd/`. `null` when it is none. */
export function guessGo(facts: Facts): ProposedLaunch | null {
  const module = textOf(facts, 'go.mod');
  if (module === null) return null;
  const path = /^module\s+(\S+)/m.exec(module)?.[1] ?? '';
  const mains = facts.texts.filter(({ path: file, text }) => file.endsWith('.go') && /^package main\b/m.test(text));
  const directories = [
    ...new Set(mains.map(({ path: file }) => (file.includes('/') ? file.replace(/\/[^/]*$/, '') : '.'))),
  ];
  const [first] = directories.toSorted((a, b) => a.length - b.length);
  if (first === undefined) return null;
  const name = first === '.' ? (path.split('/').at(-1) ?? 'app') : (first.split('/').at(-1) ?? 'app');
  const from = first === '.' ? '.' : `./${first}`;
  const beside = filesBeside(facts);
  return {
    kind: 'go',
    name,
    steps: [
      {
        id: 'build',
        stage: 'build',
        argv: ['go', 'build', '-trimpath', '-o', 'out/program', from],
        timeoutMs: BUILD_MS,
      },
      ...(facts.tracked.some((file) => file.endsWith('_test.go')) ? [TEST] : []),
    ],
    artifacts: [
      beside === null
        ? { id: 'program', path: 'out/program', kind: 'file' }
        : { id: 'app', path: '.', kind: 'directory' },
    ],
    service:
      beside === null
        ? { artifact: 'program', path: null, interpreter: null }
        : { artifact: 'app', path: 'out/program', interpreter: null },
    args: [],
    variables: [],
    several: null,
    brought: null,
    guesses: [
      { what: `go builds ${from} to one file, which is started`, because: `go.mod, and package main in ${first}` },
      ...(beside === null
        ? []
        : [{ what: 'the files beside it are sealed with it', because: `${beside.where} reads ${beside.path}` }]),
    ],
    doubts:
      directories.length > 1
        ? [
            {
              what: `there are several main packages: ${directories.join(', ')}`,
              remedy: 'Correct the last argument of the step "build" if another one serves.',
            },
          ]
        : [],
  };
}

/** What the program opens below the directory that it is started in; `null` where its file is all that it needs. */
function filesBeside(facts: Facts): { readonly where: string; readonly path: string } | null {
  for (const source of sources(facts)) {
    const found = evidence([source], OPENS);
    const path = (found?.match[1] ?? '').replace(/^\.\//, '').replace(/[*/].*$/, '');
    if (found !== null && facts.tracked.some((file) => file === path || file.startsWith(`${path}/`))) {
      return { where: found.where, path };
    }
  }
  return null;
}

const OPENS =
  /(?:ParseFiles|ParseGlob|http\.Dir|os\.(?:Open|ReadFile|ReadDir|DirFS)|ServeFile)\([^)"`]*["`]([^/"`][^"`]*)["`]/;
