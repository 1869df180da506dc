import { posix } from 'node:path';
import { type Facts, isShell, isTracked } from '../../facts.ts';
import { isShellName, preforks, START_DEFAULTS, type Started } from '../../guess/started.ts';
import { liesAtTop, stepIn } from '../../guess/subfolder.ts';
import type { Variable } from '../../model.ts';
import { type BuildNeeds, buildStep, type Follow, type Stack, type StackBuild } from '../stack.ts';
import { addedPackages, installed } from './added.ts';
import { projectScripts, pyprojectOf } from './requirements.ts';
import { hasSourceRoot, listening, pythonStarts } from './starts.ts';

/** Where the packages are installed: by `pip install --target`, or as a virtual environment. */
type Place = 'packages' | '.venv';

/** Maps a program to its package, where the names differ. */
const PACKAGES: Readonly<Record<string, string>> = { 'waitress-serve': 'waitress', 'django-admin': 'django' };

/** Programs of packages that are no Python scripts. */
const BINARIES = /^uwsgi$/;

/**
 * The directory in which the packages are installed. For an app in a subfolder that uses the package files at the
 * repository's top, that is the top.
 */
const installedIn = (facts: Facts): string =>
  facts.tracked.some((path) => /^(?:requirements|pyproject|Pipfile|uv\.lock)/.test(path) && liesAtTop(facts, path))
    ? posix.relative(`/${facts.outer?.folder}`, '/')
    : '.';

/** What pip, uv and Poetry have in common. `install` makes the steps that fill `place`. */
export function pythonStack(
  place: Place,
  installer: Pick<Stack, 'programs' | 'isUsed'> & { readonly install: (facts: Facts, tests: boolean) => StackBuild },
): Stack {
  return {
    language: 'python',
    manifests: ['requirements.txt', 'pyproject.toml', 'Pipfile'],
    reads: /(?:^|\/)(?:requirements[\w/-]*\.txt|alembic\.ini|Pipfile\.lock)$/,
    programs: installer.programs,
    isUsed: installer.isUsed,
    nameOf: (facts) => pyprojectOf(facts).project?.name ?? pyprojectOf(facts).tool?.poetry?.name ?? '',
    starts: pythonStarts,
    resolve: (facts, argv, follow) => resolve(facts, place, argv, follow),
    build: (facts, needs) => build(facts, place, installer.install(facts, needs.tests), needs),
  };
}

function resolve(facts: Facts, place: Place, argv: readonly string[], follow: Follow): Started | null {
  const [program = '', ...rest] = argv;
  if (/^(?:uv|poetry)$/.test(program) && rest[0] === 'run') {
    const command = rest.slice(rest.findIndex((word, at) => at > 0 && !word.startsWith('-')));
    return follow({ argv: command[0]?.endsWith('.py') ? ['python3', ...command] : command, variables: [] });
  }
  const venvProgram = /^(?:\.\/)?\.?venv\/bin\/(.+)$/.exec(program)?.[1];
  if (venvProgram !== undefined) return follow({ argv: [venvProgram, ...rest], variables: [] });

  const isModule = /^python[\d.]*$/.test(program) && rest[0] === '-m';
  const [name = '', ...args] = isModule ? rest.slice(1) : argv;
  const [top = ''] = name.split('.');
  const known = [...installed(facts), ...(isModule ? [] : projectScripts(facts))];
  if (isTracked(facts, name) || !known.includes(PACKAGES[name] ?? top.toLowerCase())) return null;

  const packageDirectory = posix.join(installedIn(facts), place);
  // A module's path in a virtual environment depends on Python's version, so pyvenv.cfg stands in for its file.
  const file = place === '.venv' ? 'pyvenv.cfg' : `${name.replaceAll('.', '/')}/__main__.py`;
  const service = isModule
    ? { path: `${packageDirectory}/${file}`, interpreterArgs: ['-m'], module: name }
    : { path: `${packageDirectory}/bin/${name}` };
  const several = preforks(name, args);
  return {
    ...START_DEFAULTS,
    service: { artifact: 'app', interpreter: BINARIES.test(name) ? null : 'python3', ...service },
    args: [...args.filter((word) => word !== '--reload'), ...listening(name, args)],
    language: 'python',
    several,
  };
}

/**
 * Rewrites the shebangs of a virtual environment's scripts, which contain the path where it was built. This is needed
 * only if a shell starts them.
 */
const RELOCATE = buildStep('relocate', [
  'python3',
  '-c',
  [
    'import pathlib, re',
    "for file in pathlib.Path('.venv/bin').iterdir():",
    '  if file.is_file() and not file.is_symlink():',
    String.raw`    head = rb'\A#!(.*python.*|/bin/sh\n.{3}exec.*\n. .{3})'`,
    "    file.write_bytes(re.sub(head, b'#!/usr/bin/env python3', file.read_bytes()))",
  ].join('\n'),
]);

/** Adds a `python` command, which Debian lacks. A virtual environment already has one. */
const PYTHON = buildStep('python', [
  'sh',
  '-c',
  `mkdir -p packages/bin && cd packages/bin && printf '#!/bin/sh\\nexec python3 "$@"\\n' > python && chmod 755 python`,
]);

/**
 * A script that writes a startup hook for every Python process with the app's variables. The hook hides the machine's
 * packages, except for the installers, which an official image has too. It also loads the `.pth` files of `packages/`,
 * because Python reads those of a user base but not those on `PYTHONPATH`.
 */
const isolation = (isVenv: boolean): string => `import glob, os
file = ${isVenv ? "glob.glob('.venv/lib/*/site-packages')[0] + '/usercustomize.py'" : "'packages/sitecustomize.py'"}
os.makedirs(os.path.dirname(file), exist_ok=True)
open(file, 'w').write('''import os, site, sys
from importlib.machinery import PathFinder
machine = site.getsitepackages()
class Installers:
  def find_spec(name, path=None, target=None):
    return PathFinder.find_spec(name, machine) if name in ('pip', 'setuptools', 'pkg_resources') else None
if not sys.argv[0].startswith('/usr/bin/'):
  sys.path[:] = [one for one in sys.path if one not in machine]
  sys.meta_path.append(Installers)${isVenv ? '' : '\n  site.addsitedir(os.path.dirname(__file__))'}
''')`;

const callsPython = (facts: Facts): boolean =>
  facts.texts.some(
    (source) => (source.path === 'Procfile' || isShell(source)) && /(?<![\w/.-])python\s/.test(source.text),
  );

function build(facts: Facts, kind: Place, installBuild: StackBuild, { commands }: BuildNeeds): StackBuild {
  const installs = installBuild.steps.some(({ id }) => id === 'install');
  const isVenv = kind === '.venv';
  const cwd = installedIn(facts);
  const place = posix.join(cwd, kind);
  const paths = [...(installs && !isVenv ? [place] : []), ...(hasSourceRoot(facts) ? ['src'] : [])];
  const variables: Variable[] = [
    { name: 'PYTHONUNBUFFERED', value: '1', why: 'so that the log comes line by line' },
    { name: 'PYTHONDONTWRITEBYTECODE', value: '1', why: 'a release is read-only' },
  ];
  if (paths.length > 0) {
    const value = paths.map((path) => `{artifact:app}/${path}`).join(':');
    variables.push({ name: 'PYTHONPATH', value, why: 'where Python finds the packages' });
  }
  // A user base has the same layout as a virtual environment, and works with the interpreter that the binding allows.
  if (isVenv)
    variables.push({ name: 'PYTHONUSERBASE', value: `{artifact:app}/${place}`, why: 'the virtual environment' });

  const hasShell = commands.some(({ service, builds = [] }) => isShellName(service.interpreter) || builds.length > 0);
  const forShell = isVenv ? [RELOCATE] : callsPython(facts) ? [PYTHON] : [];
  const isolate = installs ? [buildStep('isolate', ['python3', '-c', isolation(isVenv)])] : [];
  const steps = [...installBuild.steps, ...isolate, ...(hasShell ? forShell : [])];
  return {
    steps: steps.map((step) => (cwd === '.' ? step : stepIn(cwd, step))),
    guesses: installBuild.guesses,
    doubts: [...installBuild.doubts, ...addedPackageDoubts(facts)],
    variables,
    buildVariables: {
      // Makes Python validate compiled files by hash. It would otherwise use modification times, which sealing changes.
      ...(installs ? { SOURCE_DATE_EPOCH: '315532800' } : {}),
      ...(paths.length > 0 ? { PYTHONPATH: paths.join(':') } : {}),
      ...(isVenv ? { PYTHONUSERBASE: place } : {}),
      ...installBuild.buildVariables,
    },
    programDirectories: [`${place}/bin`],
    registries: installs ? ['pypi.org', 'files.pythonhosted.org'] : [],
  };
}

function addedPackageDoubts(facts: Facts): StackBuild['doubts'] {
  const names = addedPackages(facts).map(({ requirement }) => requirement);
  if (names.length === 0) return [];
  return [
    {
      what: `production needs packages that the project does not name, so the build adds ${names.join(', ')}`,
      remedy: 'To choose their versions, add them to the project and run idunn init again.',
    },
  ];
}
