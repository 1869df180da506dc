// Adapts the arguments of a Dockerfile's commands to build steps that run without a container.

import { posix } from 'node:path';
import { holdsInBuild } from '../declared/image-variables.ts';
import type { BuildStep } from '../model.ts';
import type { ImageCommand } from './image-commands.ts';
import { quotedWord } from './shell-line.ts';

export const FOR_SERVING = / --(?:omit[= ]dev|only=prod\w*|prod(?:uction)?(?:=true)?)(?: |$)/;
const TOLERATES = /^--(?:legacy-peer-deps|force|ignore-engines)$/;
const PYTHON_TOOL = /^(?:django-admin|flask|pybabel|mkdocs|sphinx-build)$/;

/**
 * Relaxes the stack's install step to be no stricter than the Dockerfile's. If a build follows, development packages
 * are installed too.
 */
export function asTolerant(
  { argv: [program, ...stackArgs], ...step }: BuildStep,
  { argv }: ImageCommand,
  builds: boolean,
): BuildStep {
  const needsDevPackages = builds && !FOR_SERVING.test(argv.join(' '));
  const words = stackArgs
    .filter((word) => !needsDevPackages || !FOR_SERVING.test(` ${word}`))
    .map((word) => (word === 'ci' && !argv.includes(word) ? 'install' : word));
  return { ...step, argv: [program, ...new Set([...words, ...argv.filter((word) => TOLERATES.test(word))])] };
}

/**
 * The argv of the step for a command. A step has no variables of its own and finds only allowed programs, so a command
 * that needs more is wrapped in a shell.
 */
export function argvOf(
  { argv: [first = '', ...words], variables, mayFail }: ImageCommand,
  programs: readonly string[],
  tools: readonly string[] = [],
): BuildStep['argv'] {
  const name = posix.basename(first);
  // A Python script is run through python3, because its shebang may name an interpreter that is missing.
  const script = PYTHON_TOOL.test(name) ? [`${programs[0]}/${name}`] : name === 'manage.py' ? [first] : [];
  const isPython = script.length > 0 || name.startsWith('python');
  const argv: BuildStep['argv'] = [isPython ? 'python3' : first, ...script, ...words];

  const exportable = [...new Map(variables)].filter(
    ([one, value]) => holdsInBuild(one) && !/^(?:file:|\w+:\/\/)?\/|\$/.test(value),
  );
  const isAllowed = /^(?:npm|pnpm|yarn|bun|node|go|python3|mvn|gradle|make|sh|bash)$/.test(argv[0]);
  // Installed programs go on the PATH, as in an image. npm and similar tools add node_modules/.bin themselves.
  const installed = programs.filter((one) => !isAllowed || !one.endsWith('node_modules/.bin'));
  const searchPath = /^(?:tsc|vite|webpack|ng|gulp|tailwindcss)$|\//.test(argv[0])
    ? ['node_modules/.bin', ...programs]
    : installed;
  if (exportable.length + searchPath.length + tools.length === 0 && isAllowed && !mayFail) return argv;

  const folders = [...new Set([...searchPath, ...tools])].map((one) => `$PWD/${one}:`).join('');
  const path = folders === '' ? [] : [`PATH="${folders}$PATH"`];
  const exported = [...exportable.map(([one, value]) => `${one}=${quotedWord(value)}`), ...path].join(' ');
  const line = argv.map((word) => (/^[\w./*-]+$/.test(word) ? word : quotedWord(word))).join(' ');
  return ['sh', '-c', `${exported && `export ${exported}; `}${line}${mayFail ? ' || true' : ''}`];
}

/** Whether the Dockerfile's command builds the same thing as the stack's command. */
export function isSameBuild(stackArgv: readonly string[], { argv, cwd }: ImageCommand): boolean {
  if (argv[0] !== 'go')
    return argv.includes('collectstatic')
      ? stackArgv.includes('collectstatic')
      : posix.basename(argv[0] ?? '').startsWith(stackArgv[0] ?? '');
  const last =
    argv.length < 3 || argv.at(-1)?.startsWith('-') || /^-(?:o|tags|ldflags)$/.test(argv.at(-2) ?? '')
      ? '.'
      : (argv.at(-1) ?? '');
  const directory = posix.join(last.endsWith('.go') ? posix.dirname(last) : last, '.');
  return cwd !== null && stackArgv[0] === 'go' && directory === posix.join(stackArgv.at(-1) ?? '', '.');
}

/** Adds the Dockerfile's options to the stack's command: flags for Go, and profiles, properties and goals for Java. */
export function withFlags(stackArgv: readonly string[], { argv, isPlain }: ImageCommand): readonly string[] {
  if (!isPlain || stackArgv[0] === 'python3') return stackArgv;
  if (stackArgv[0] === 'go') {
    const flags = argv.flatMap((word, at) =>
      /^--?(?:tags|ldflags|gcflags|mod|buildvcs)\b/.test(word) ? argv.slice(at, at + (word.includes('=') ? 1 : 2)) : [],
    );
    // The flags are dropped if they ask for static linking, which needs libraries that only the image has.
    return flags.length === 0 || /extldflags|linkmode/.test(flags.join())
      ? stackArgv
      : [...stackArgv.slice(0, 3), ...flags, ...stackArgv.slice(-3)];
  }

  const words = argv
    .slice(1)
    .join(' ')
    .replaceAll(/(?<=^| )(-[PD]) /g, '$1')
    .replaceAll(/(?<=^| )(?:-x|-pl|-f|-s|-T|--projects) \S+/g, '')
    .split(' ');
  const extraWords = words.filter(
    (word) =>
      /^-[PD]|^(?!(?:\S*:)?(?:clean|package|install|verify|build|assemble|test|check)$)[a-z:]/.test(word) &&
      !stackArgv.includes(word) &&
      !word.includes('=/'),
  );
  return [stackArgv[0] ?? '', ...extraWords, ...stackArgv.slice(1)];
}
