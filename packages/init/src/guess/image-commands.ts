// Classifies the commands of a Dockerfile's RUN lines, to decide which of them become build steps.

import { posix } from 'node:path';
import type { ImageAction } from '../declared/image-build.ts';
import { commandsOf } from '../declared/run-line.ts';
import { anyOf, type Facts, isTracked, textOf } from '../facts.ts';
import { isShellName } from './started.ts';

export type ImageCommand = Extract<ImageAction, { readonly argv: unknown }>;

/** What a command is for. The first match counts. */
const PURPOSES = {
  tools: /^(?:npm (?=(?:.* )?(?:i|install) )(?:.* )?(?:-g|--global)(?: |$)|yarn global add |pnpm (?:add|i\w*) -g )/,
  system: /^(?:apt(?:-get)?|apk|(?:micro)?dnf|yum) (?:.* )?(?:install|add) /,
  // These commands need no step: they prepare an image, check the code, or do what the stack's steps already do.
  none: anyOf(
    /^(?:apt\S*|apk|dpkg\S*|(?:user|group)(?:add|mod|del)|add(?:user|group)|ch(?:own|mod|grp)|setcap|corepack)\b/,
    /^(?:set|rm|ls|true|echo|printf|source|\.|strip|upx|update-ca-\S+|locale-gen|jlink|pipx|virtualenv)(?: |$)/,
    /^(?:python\S* -m )?(?:pip3?|uv|poetry|pipenv|pdm|venv|compileall)\b|^go (?:mod|test|vet|version|env)\b/,
    /^(?:gem|bundle (?:install|config|clean|lock))\b|^bundle$|\bbootsnap precompile|\bassets:(?:precompile|clean)/,
    /^(?:npm|pnpm|yarn|bun) (?:run )?(?:cache|config|set|store|fetch|prune|test|lint|-v|--version)\b/,
    /^(?:mvnw?|gradlew?) .*\bdependenc(?:y:|ies)|\bturbo\S* prune\b/,
  ),
  unknown:
    / (?:-g|--global|global|migrate)(?: |$)|^(?:npm|pnpm|yarn|bun) (?:\S+ )?(?:add|deploy) |^npm i(?:nstall)? \w/,
  install: /^(?:npm|pnpm|yarn|bun) (?:-\S+ (?:[\w@./]+ )?)*(?:ci|i|install|workspaces focus)(?: |$)|^yarn(?: -\S+)*$/,
  compile: /^(?:go build|mvnw?|gradlew?)(?: |$)/,
  arrange: /^(?:cp|mv|mkdir|touch|sed) /,
  python: /^(?:python[\d.]*|manage\.py|django-admin|flask|pybabel|mkdocs|sphinx-build) /,
  build:
    /^(?:npm|npx|pnpm|yarn|bun|bunx|node|make|go (?:generate|run|tool)|tsc|vite|webpack|ng|gulp|tailwindcss)(?: |$)/,
} as const;

export type ClassifiedCommand = ImageCommand & { readonly purpose: keyof typeof PURPOSES };
export type ImageCopy = Exclude<ImageAction, ImageCommand>;

/** Gives each command of a build its purpose. */
export const classified = (facts: Facts, actions: readonly ImageAction[]): readonly (ClassifiedCommand | ImageCopy)[] =>
  actions.flatMap<ClassifiedCommand | ImageCopy>((action) =>
    'argv' in action
      ? unwrapped(facts, action).map((one) => ({ ...one, purpose: purposeOfCommand(facts, one) }))
      : action,
  );

/** The packages that a global install names, without package managers, which Idunn installs itself. */
export const toolsIn = (argv: readonly string[]): readonly string[] =>
  argv.filter((word) => /^(?!(?:npm|pnpm|yarn|bun|corepack|i|install|global|add)(?:@|$))[@a-z][^:]*$/.test(word));

/** How deeply the targets of a Makefile may need each other. */
const MAKE_DEPTH = 4;

function purposeOfCommand(facts: Facts, { argv, cwd, isPlain, text }: ImageCommand): keyof typeof PURPOSES {
  const [program = '', ...words] = argv;
  const line = [posix.basename(program), ...words].join(' ');
  const script = isShellName(program) ? (words[0] ?? '') : program;
  const isScript = isTracked(facts, posix.join(cwd ?? '/', script));
  const [purpose = isScript ? 'build' : 'unknown'] =
    Object.entries(PURPOSES).find(([, pattern]) => pattern.test(line)) ?? [];
  const isOutside = cwd === null || argv.some((word) => /^(?:[\w-]+=)?\/[\w.]/.test(word));

  if (purpose === 'none') return /^(?:echo|printf).*> *[\w.]/.test(text) ? 'unknown' : purpose;
  if (program === 'ln') return isOutside ? 'none' : 'unknown';
  if (purpose === 'tools') return toolsIn(argv).length === 0 ? 'none' : isPlain ? purpose : 'unknown';
  if (purpose === 'system' || purpose === 'compile') return purpose;
  if (purpose === 'arrange' && isOutside) return 'none';
  // A script that only runs `go build` is left out: the stack compiles the program, without static libraries.
  const code = isScript ? (textOf(facts, posix.join(cwd ?? '/', script)) ?? '') : '';
  if (/\bgo build\b/.test(code) && !/\b(?:np[mx]|pnpm|yarn|bun|make|cp|go (?:generate|run)) /.test(code))
    return 'unknown';
  // An install script is left out too, because it needs the image's operating system.
  if (isOutside || !isPlain || (isScript && /install|setup|deps/.test(script))) return 'unknown';
  return purpose as keyof typeof PURPOSES;
}

/**
 * Removes wrappers such as `uv run`, and turns options such as `-C` into a working directory. Simple targets of `make`
 * are replaced by their commands, because the server may lack make.
 */
function unwrapped(facts: Facts, command: ImageCommand, depth = 0): readonly ImageCommand[] {
  const [program, ...words] = command.argv;
  if (/(?:^|\/)(?:uv|poetry|pipenv)$/.test(program ?? '') && words[0] === 'run')
    return [{ ...command, argv: words.slice(words.findIndex((word, at) => at > 0 && !word.startsWith('-'))) }];

  const splitArgv = command.argv.flatMap((word) => word.split(/(?<=^--(?:prefix|cwd|dir))=/));
  const at = /^(?:npm|pnpm|yarn|bun|make)$/.test(program ?? '')
    ? splitArgv.findIndex((word) => /^-(?:C|-prefix|-cwd|-dir)$/.test(word))
    : -1;
  const folder = splitArgv[at + 1] ?? '/';
  if (at !== -1 && command.cwd !== null && !folder.startsWith('/'))
    return [{ ...command, argv: splitArgv.toSpliced(at, 2), cwd: posix.join(command.cwd, folder, '.') }];

  if (program !== 'make' || depth > MAKE_DEPTH || !words.every((word) => /^\w[\w-]*$/.test(word))) return [command];
  const makefile = textOf(facts, posix.join(command.cwd ?? '/', 'Makefile'))?.replaceAll('\\\n', ' ') ?? '';
  const commands = words.flatMap((target) => {
    const [rule, needs = '', recipe = ''] =
      new RegExp(`^${target}:([\\w -]*)(?:#.*)?\\n((?:\\t.*\\n?)*)`, 'm').exec(makefile) ?? [];
    if (rule === undefined) return command;
    const prerequisites = (needs.match(/\S+/g) ?? []).flatMap((one) =>
      unwrapped(facts, { ...command, argv: ['make', one] }, depth + 1),
    );
    const recipeCommands = [...commandsOf(recipe.replaceAll(/^\t[@ ]*/gm, ''), new Map())].map((one) => ({
      ...command,
      ...one,
      variables: [...command.variables, ...one.variables],
      isPlain: command.isPlain && one.isPlain && !/\$|^(?:cd|export) /.test(one.text),
    }));
    return [...prerequisites, ...recipeCommands];
  });

  const isKnown = (one: ImageCommand): boolean => one.argv[0] !== 'make' && purposeOfCommand(facts, one) !== 'unknown';
  return commands.length > 0 && commands.every(isKnown) ? commands : [command];
}
