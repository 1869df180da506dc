import { posix } from 'node:path';
import { compareToolVersions, SERVERS, TOOL_NAMES, TOOL_PROGRAMS, type ToolName } from '@idunn/kernel';
import { satisfies, singleVersion } from '@idunn/kernel/versions';
import { type Facts, textOf } from '../facts.ts';
import { type AnyProposal, declaredFact, type ProposedService } from '../model.ts';
import { packageManager } from '../stacks/node/managers.ts';
import { namedVersions } from './named.ts';

/** The release lines to choose from where the repository leaves a choice, the most widely supported first. */
const LINES: Readonly<Partial<Record<ToolName, string>>> = {
  python: '3.13 3.12 3.14 3.11 3.10 3.9 3.8 3.15',
  node: '22 24 20 26 18 16 14',
  ruby: '3.4 3.3 3.2 3.1 4.0',
  go: '1.26',
  java: '21 17 25 11 8',
  uv: '0',
  poetry: '2 1',
  pnpm: '10 9 11 8 12',
  yarn: '1 4 3',
  bun: '1',
  maven: '3',
  gradle: '8 9',
};

/** The language that a program needs beside its own tool. */
const RUNS_ON: Readonly<Record<string, ToolName>> = {
  pnpm: 'node',
  yarn: 'node',
  uv: 'python',
  poetry: 'python',
  mvn: 'java',
  mvnw: 'java',
  gradle: 'java',
  gradlew: 'java',
};

/** The tool that provides a program. Servers are excluded, so that calling `psql` does not install PostgreSQL. */
export const toolOf = (program: string): ToolName | undefined =>
  TOOL_NAMES.find((name) => !(name in SERVERS) && TOOL_PROGRAMS[name].some((provided) => provided === program));

export function startedPrograms(proposal: AnyProposal): readonly ProposedService[] {
  if (proposal.kind === 'static') return [];
  const further = [...proposal.processes, proposal.releaseCommand ?? []].flat();
  return [proposal.service, ...further.map(({ program }) => program)];
}

/** The programs that a proposal starts, also by a shell's command line. */
export function programsOf(proposal: AnyProposal): readonly string[] {
  const commands = [
    ...proposal.steps.map(({ argv }) => argv),
    ...startedPrograms(proposal).flatMap((program) => [
      [program.interpreter ?? '', ...(program.interpreterArgs ?? [])],
      [program.becomes?.interpreter ?? ''],
    ]),
  ];
  const firstWords = (line: string) =>
    line.split(/[;&|\n]/).map((part) => /^\s*(?:exec |\w+=\S* )*(\S*)/.exec(part)?.[1] ?? '');
  return commands.flatMap(([name = '', ...words]) => (/^(?:ba)?sh$/.test(name) ? words.flatMap(firstWords) : name));
}

/** The tools for a front end that a step may start by a Makefile or a script. */
const behindScripts = (facts: Facts, { steps }: AnyProposal): readonly string[] =>
  steps.flatMap(({ argv, cwd = '.' }) =>
    argv
      .flatMap((word) => word.split(/[\s;]+/))
      .map((word) => posix.join(cwd, word === 'make' ? 'Makefile' : word))
      .flatMap((path) => (/(?:^|\/)(?:[\w-]+|.*\.sh)$/.test(path) && textOf(facts, path)?.match(RUNS_NODE)) || [])
      .map((program) => (program === 'npx' ? 'npm' : program)),
  );
const RUNS_NODE = /(?<!#.*)(?<=^|[\s@;(])(?:npm|npx|node|pnpm|yarn|bun)(?= )/gm;

/**
 * Adds the tools that Idunn must install: each that the proposal uses, unless the machine has it in a version that the
 * repository accepts.
 */
export function withTools<P extends AnyProposal>(proposal: P, facts: Facts): P {
  if (proposal.kind === 'dockerfile') return proposal;
  const used = [...programsOf(proposal), ...behindScripts(facts, proposal)];
  const tools: Partial<Record<ToolName, string>> = {};
  const [guesses, doubts] = [[...proposal.guesses], [...proposal.doubts]];
  for (const name of TOOL_NAMES.filter((tool) =>
    used.some((word) => toolOf(word) === tool || RUNS_ON[word] === tool),
  )) {
    const requested = namedVersions(
      facts,
      name,
      proposal.steps.flatMap(({ cwd }) => cwd ?? []),
    );
    const isBerry = name === 'yarn' && packageManager(facts).whole.includes('--immutable');
    const [first = isBerry ? { range: '>=2', file: 'yarn.lock' } : undefined] = requested;
    const whyInstall =
      whyMachineToolUnfit(facts, name, used, first?.range, proposal) ??
      whyMachineToolUnfit(facts, name, used, requested[0]?.within, proposal);
    if (whyInstall === null) continue;

    const lines = (LINES[name] ?? '').split(' ');
    const candidates = [...requested.flatMap(({ range }) => singleVersion(range) ?? []), ...lines];
    // Go itself fetches a newer toolchain if go.mod needs one.
    const version =
      name === 'go' && first?.file.endsWith('go.mod') ? lines.join(' ') : chooseVersion(first?.range ?? '', candidates);
    tools[name] = version;
    const because = first === undefined ? whyInstall : `${first.file} asks for ${first.range}, and ${whyInstall}`;
    // `LINE.9999` stands for the newest release of a line.
    if (lines.some((line) => compareToolVersions(`${line}.9999`, version) >= 0)) {
      const newer = name === 'go' ? ', which fetches a newer Go if go.mod needs one' : '';
      const nearest = version.split('.').length > 2 ? ', or the nearest that can be had' : newer;
      guesses.push(declaredFact(`Idunn installs ${version === '0' ? name : `${name} ${version}`}${nearest}`, because));
    } else {
      const remedy = 'The plan says whether it can be had. If not, change it under [tools] of the recipe.';
      doubts.push({ what: `${name} ${version} is newer than any that Idunn knows; ${because}`, remedy });
    }
  }

  if (Object.keys(tools).length === 0) return proposal;
  // If Idunn installs Node, drop npm_config_nodedir, which points to the headers of the machine's Node.
  const variables = Object.entries(proposal.buildVariables ?? {}).filter(
    ([variable]) => !tools.node || variable !== 'npm_config_nodedir',
  );
  if (tools.go) variables.push(['GOTOOLCHAIN', 'auto']);
  return { ...proposal, tools, guesses, doubts, buildVariables: Object.fromEntries(variables) };
}

function chooseVersion(range: string, candidates: readonly string[]): string {
  const fitting = candidates.find((line) => satisfies(`${line}.9999`, range));
  return singleVersion(range) ?? fitting ?? /\d+(?:\.\d+)?/.exec(range)?.[0] ?? '';
}

/** Why the machine's own program will not do, or `null` if it will. */
function whyMachineToolUnfit(
  facts: Facts,
  name: ToolName,
  used: readonly string[],
  range: string | undefined,
  { steps }: AnyProposal,
) {
  const [main] = TOOL_PROGRAMS[name];
  const compiler = name === 'java' && steps.length > 0 ? ['javac'] : [];
  const needed = [
    main,
    ...compiler,
    ...used.filter((program) => toolOf(program) === name && program in facts.programs),
  ];
  const missing = needed.find((program) => typeof facts.programs[program] !== 'string');
  if (missing !== undefined) return `this machine has no ${missing}`;
  const { version, lacks } = facts.installed?.[name] ?? {};
  if (lacks === 'pip' && steps.some(({ argv }) => /^python3 -m (?:pip|venv) /.test(argv.join(' ')))) {
    return `${facts.programs[main]} has no pip`;
  }
  if (lacks === 'access') return `only root can reach ${facts.programs[main]}`;
  if (lacks === 'program') return `${facts.programs[main]} is only a stand-in of Corepack`;
  if (range === undefined || (version !== undefined && satisfies(version, range))) return null;
  return `this machine has ${version ?? 'an unknown version'}`;
}
